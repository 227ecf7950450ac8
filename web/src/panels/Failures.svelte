<script>
  import Order from '../orders/Order.svelte';
  import Events from '../parts/Events.svelte';

  let { resource, failures } = $props();
  const asEvent = (f) => ({
    time: f.time,
    severity: 'warning',
    text: `${f.operation} of ${f.resource} on ${f.node}: ${f.outcome}${f.count ? ` (fail count ${f.count})` : ''}`,
  });
</script>

{#if failures.length}
  <section>
    <h2>Failures of {resource}</h2>
    <Events events={failures.map(asEvent).reverse()} first={4} />
    <Order do="cleanup" {resource} label="Reset fail counts" />
  </section>
{/if}
