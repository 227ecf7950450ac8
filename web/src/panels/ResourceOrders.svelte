<script>
  import { useCluster } from '../lib/cluster.svelte.ts';
  import { live } from '../lib/live.svelte.js';
  import Order from '../orders/Order.svelte';
  import { allowed } from '../orders/orders.svelte.js';

  let { target } = $props();
  const cluster = useCluster();
  const resource = $derived(target.id);
  const { nodes, holds = [], moves = [], moved = [] } = $derived(live.status);
  const held = (kind, node) =>
    holds.some((h) => h.kind === kind && h.resource === resource && (!node || h.node === node));
  const takes = (n) =>
    n.state === 'online' &&
    !n.standby &&
    !n.maintenance &&
    !n.witness &&
    !target.on.includes(n.name) &&
    !held('ban', n.name) &&
    (target.database?.copies.some((copy) => copy.node === n.name && copy.confirms) ?? true);
  const stopped = $derived([target, ...target.primitives].find((r) => /stopped/i.test(r.target)));
</script>

{#if allowed({ do: 'stop', resource })}
  <section class="bar">
    {#if held('maintenance')}
      <Order do="maintenance-off" {resource} label="End maintenance" />
    {:else if target.maintenance}
      <span class="soft">It is unmanaged until the maintenance ends.</span>
    {:else if !target.managed}
      <Order do="manage" {resource} label="Manage" />
    {:else if stopped}
      <Order do="start" resource={stopped.id} primary />
    {:else}
      {#if target.movable && target.on.length}
        {#each nodes.filter(takes) as { name } (name)}<Order
            do="move"
            {resource}
            node={name}
            label="Move to {name}"
          />{/each}
        {#if target.kind !== 'promotable'}<Order do="ban" {resource} node={target.on[0]} label="Ban" />{/if}
        {#if cluster.forecast(cluster.service(resource))?.next}<Order do="drill" {resource} label="Drill" />{/if}
      {/if}
      {#if target.on.length && !target.restarting}<Order do="restart" {resource} label="Restart" />{/if}
      <Order do="stop" {resource} label="Stop" />
      <Order do="maintenance" {resource} label="Maintenance" />
      <Order do="unmanage" {resource} label="Unmanage" />
    {/if}
    <Order do="probe" {resource} label="Probe" />
    {#if held('ban') || [...moves, ...moved].some((m) => m.resource === resource)}<Order
        do="clear"
        {resource}
        label="Clear"
      />{/if}
  </section>
{/if}
