<script>
  import Order from '../orders/Order.svelte';

  let { node } = $props();
</script>

{#if node.state === 'offline' && !node.detached}<Order do="remove" node={node.name} label="Remove" />{/if}
{#if !node.witness}
  <Order do={node.standby ? 'online' : 'standby'} node={node.name} label={node.standby ? 'End standby' : 'Standby'} />
  <Order
    do={node.maintenance ? 'maintenance-off' : 'maintenance'}
    node={node.name}
    label={node.maintenance ? 'End maintenance' : 'Maintenance'}
  />
{/if}
