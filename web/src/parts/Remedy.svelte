<!-- What the daemon recommends for a service that is not up. -->
<script lang="ts">
  import type { ServiceView } from '../lib/services.ts';
  import Fix from './Fix.svelte';

  let { service, primary = false }: { service: ServiceView; primary?: boolean } = $props();
  const { remedy, fix } = $derived(service);
  const isOnlyCommand = $derived(remedy === `run: ${fix?.command}`);
</script>

<div class="bar remedy">
  <p class:grow={!isOnlyCommand}><b>Next:</b> {isOnlyCommand ? '' : remedy}</p>
  {#if fix}<Fix {fix} {primary} />{/if}
</div>

<style>
  p {
    margin: 4px 0;
  }
  .grow {
    flex-basis: 380px;
  }
</style>
