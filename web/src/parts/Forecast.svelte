<!-- Frames what would happen, so that it cannot be mistaken for what is. -->
<script lang="ts">
  import type { Snippet } from 'svelte';

  let { children }: { children: Snippet } = $props();
</script>

<div class="forecast">
  <span class="tag">Forecast</span>
  {@render children()}
</div>

<style>
  .forecast {
    position: relative;
    margin-top: 28px;
    padding: 20px min(24px, 4%) 12px;
    border: 1px dashed var(--forecast);
    border-radius: 10px;
    background: var(--forecast-tint);
  }
  .forecast > :global(h2) {
    margin-bottom: 8px;
  }
  .tag {
    position: absolute;
    top: -10px;
  }
</style>
