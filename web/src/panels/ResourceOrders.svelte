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
  const service = $derived(cluster.service(resource));
  // A server that runs on every node moves by passing its addresses on.
  const passesAddresses = $derived(target.kind === 'clone' && service.addresses.length > 0);
  const front = $derived(passesAddresses ? service.addresses[0] : target);
  // A node before 0.8, which names no services, refuses to move a VRRP address.
  const canMove = $derived(front.on.length > 0 && (front.movable || (front.takeover && live.status.named_services)));
  const takes = (n) =>
    n.state === 'online' &&
    !n.standby &&
    !n.maintenance &&
    !n.witness &&
    !front.on.includes(n.name) &&
    !held('ban', n.name) &&
    (!front.takeover || front.backups?.includes(n.name)) &&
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
      {#each canMove ? nodes.filter(takes) : [] as { name } (name)}
        <Order
          do="move"
          resource={passesAddresses ? service.name : resource}
          node={name}
          label="{target.database ? 'Switchover' : 'Move'} to {name}"
        />
      {/each}
      {#if target.movable && target.on.length}
        {#if target.kind !== 'promotable'}<Order do="ban" {resource} node={target.on[0]} label="Ban" />{/if}
        {#if cluster.forecast(service)?.next}<Order do="drill" {resource} label="Drill" />{/if}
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
