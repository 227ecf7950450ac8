<script>
  import dagre from '@dagrejs/dagre';
  import { useCluster } from '../lib/cluster.svelte.ts';
  import Mark from '../parts/Mark.svelte';
  import Name from '../parts/Name.svelte';

  let { rules } = $props();
  const cluster = useCluster();

  let room = $state(0);

  function layOut(rankdir) {
    const graph = new dagre.graphlib.Graph().setGraph({
      rankdir,
      nodesep: 16,
      ranksep: 32,
      marginx: 2,
      marginy: 8,
    });
    const add = (name) => {
      const key = `:${name}`; // the library keeps them in plain objects, where "constructor" is taken
      graph.setNode(key, { name, width: Math.min(220, 48 + 8 * name.length), height: 36 });
      return key;
    };
    for (const { arrows, label } of rules) {
      for (const [from, to] of arrows.map((pair) => pair.map(add))) {
        const text = [graph.edge(from, to)?.text, label].filter(Boolean).join(', ');
        graph.setEdge(from, to, { text, width: 6.5 * text.length, height: 16, labelpos: 'c' });
      }
    }
    dagre.layout(graph);
    return graph;
  }

  const across = $derived(layOut('LR'));
  const graph = $derived(across.graph().width <= room ? across : layOut('TB'));
</script>

<div class="scroll" bind:clientWidth={room}>
  <svg width={graph.graph().width} height={graph.graph().height} aria-hidden="true">
    <marker id="arrow" markerWidth="8" markerHeight="8" refX="8" refY="4" orient="auto">
      <path d="M0 0l8 4-8 4z" />
    </marker>
    {#each graph.edges().map((e) => graph.edge(e)) as edge}
      <polyline points={edge.points.map((p) => `${p.x},${p.y}`).join(' ')} marker-end="url(#arrow)" />
      <text x={edge.x} y={edge.y + 4}>{edge.text}</text>
    {/each}
  </svg>
  {#each graph.nodes().map((key) => graph.node(key)) as { name, x, y, width }}
    <span class="note clip" style:left="{x}px" style:top="{y}px" style:width="{width}px">
      <Mark is={cluster.service(name)?.mark ?? 'dot'} />
      <Name kind="service" {name} />
    </span>
  {/each}
</div>

<style>
  svg {
    fill: var(--soft);
    font-size: 12px;
    text-anchor: middle;
  }
  text {
    stroke: var(--paper);
    stroke-width: 8;
    paint-order: stroke;
  }
  polyline {
    fill: none;
    stroke: var(--control);
  }
  span {
    position: absolute;
    translate: -50% -50%;
  }
</style>
