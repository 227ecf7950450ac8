<script lang="ts">
  import { useCluster } from '../lib/cluster.svelte.ts';
  import { count } from '../lib/format.js';
  import { shown } from '../lib/labels.ts';
  import { live } from '../lib/live.svelte.js';
  import Mark from '../parts/Mark.svelte';
  import Name from '../parts/Name.svelte';

  const cluster = useCluster();
  const running = (node: string) =>
    cluster.services.filter((s) => /ok|copy/.test(s.main.places.get(node) ?? '')).length;
</script>

<ul aria-label="Nodes">
  {#each live.status.nodes as node (node.name)}
    {@const { mark, text } = shown(node)}
    {@const services = running(node.name)}
    {@const role = node.witness ? 'witness' : node.leader && 'leader'}
    <li class="note">
      <Mark is={mark} />
      <Name kind="node" name={node.name} />
      <small>{[text, role, services && count(services, 'service')].filter(Boolean).join(', ')}</small>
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
