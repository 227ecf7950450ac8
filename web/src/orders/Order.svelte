<!-- A button that opens the dialog of an order. It is not drawn if the order would be refused. -->
<script>
  import { allowed, describe, desk } from './orders.svelte.js';

  let { label = undefined, primary = false, ...order } = $props();
</script>

{#if allowed(order)}
  {@const { title } = describe(order)}
  <button class:primary title={label && title} aria-haspopup="dialog" onclick={() => (desk.order = { ...order })}>
    {label ?? title}…
  </button>
{/if}

<style>
  button {
    flex: none;
  }
</style>
