<script lang="ts">
  import { useCluster } from '../lib/cluster.svelte.ts';
  import { count } from '../lib/format.js';
  import { live } from '../lib/live.svelte.js';
  import { nodeState } from '../lib/words.js';
  import Mark from '../parts/Mark.svelte';
  import Name from '../parts/Name.svelte';

  const cluster = useCluster();
  const running = (node: string) =>
    cluster.services.filter((s) => /ok|copy/.test(s.main.places.get(node) ?? '')).length;
</script>

<ul aria-label="Nodes">
  {#each live.status.nodes as node (node.name)}
    {@const { mark, text } = nodeState(node)}
    {@const services = running(node.name)}
    <li class="note">
      <Mark is={mark} />
      <Name kind="node" name={node.name} />
      <small>{text}{services ? `, ${count(services, 'service')}` : ''}</small>
    </li>
  {/each}
</ul>

<style>
  ul {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(110px, 1fr));
    gap: 8px;
  }
</style>
