<script>
  import { live } from '../lib/live.svelte.js';
  import Order from '../orders/Order.svelte';
  import Events from '../parts/Events.svelte';

  let { resource, names } = $props();
  const failures = $derived(live.status.failures?.filter((f) => names.includes(f.resource.split(':')[0])) ?? []);
  const asEvent = (f) => ({
    time: f.time,
    severity: 'warning',
    text: `${f.operation} of ${f.resource} on ${f.node}: ${f.outcome}`,
  });
</script>

{#if failures.length}
  <section>
    <h2>Failures</h2>
    <Events events={failures.map(asEvent).reverse()} first={4} />
    <Order do="cleanup" {resource} label="Forget them" />
  </section>
{/if}
