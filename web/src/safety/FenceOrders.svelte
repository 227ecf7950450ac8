<script>
  import { live } from '../lib/live.svelte.js';
  import Order from '../orders/Order.svelte';

  let { node } = $props();
  const covered = $derived(
    live.status.devices?.some((d) => d.fences?.includes(node.name) || d.may_fence?.includes(node.name)),
  );
  const underWay = $derived(live.status.fencings?.some((f) => f.target.node === node.name));
</script>

{#if (node.state === 'unclean' || node.detached) && !node.reachable}
  <Order do="fence-confirm" node={node.name} label="It is off" />
{:else if covered && !underWay && node.state !== 'offline' && live.status.nodes.length > 1}
  <Order do="fence" node={node.name} label="Fence" />
{/if}
