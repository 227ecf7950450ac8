<!-- Draws the first of many items, and more when asked. -->
<script>
  let { items, first = 10, none = '', children } = $props();
  let more = $state(0);
  const rest = $derived((items?.length ?? 0) - first - more);
</script>

{#if items?.length}
  {@render children(items.slice(0, first + more))}
{:else if none}
  <p class="soft">{none}</p>
{/if}
{#if rest > 0}
  <button class="quiet" onclick={() => (more += 100)}>
    Show {rest > 100 ? `100 of ${rest.toLocaleString('en')}` : rest} more
  </button>
{/if}

<style>
  button {
    padding-left: 0;
  }
</style>
