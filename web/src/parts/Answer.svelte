<!-- Draws the data of a Query, or says why there is none. -->
<script>
  import { live } from '../lib/live.svelte.js';

  let { to, children } = $props();
</script>

{#if to.data !== undefined}
  {#if to.behind && !live.stale}<small>Updating…</small>{/if}
  {@render children(to.data)}
{:else}
  <p class="soft" aria-busy={!to.error}>{to.error || 'Loading…'}</p>
{/if}
