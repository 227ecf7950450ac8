<!-- How the others would make sure that a node is off. -->
<script>
  import { useCluster } from '../lib/cluster.svelte.ts';
  import { distance, list, span } from '../lib/format.js';
  import Mark from '../parts/Mark.svelte';

  let { path } = $props();
  const cluster = useCluster();
</script>

<span class="grow">
  {#if path}
    <Mark is={path.works ? 'ok' : 'warn'} />
    {#if path.works}Yes, by {list(path.devices) || 'its watchdog'}, in {path.basis === 'guessed' ? '≈ ' : ''}{span(
        path.takes,
      )}{:else}No: {path.why}{/if}
    <small>{path.proven ? `Last tested ${distance(path.proven)} ago` : 'Never tested by a real fencing'}</small>
  {:else if cluster.unfenced}
    <span class="soft">Not needed: {cluster.unfenced}</span>
  {:else}
    <span class="soft">Not known now</span>
  {/if}
</span>
