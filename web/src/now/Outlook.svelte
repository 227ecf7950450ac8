<!-- The forecast in brief. -->
<script lang="ts">
  import { useCluster } from '../lib/cluster.svelte.ts';
  import { href } from '../lib/route.svelte.js';
  import Forecast from '../parts/Forecast.svelte';
  import Problems from '../parts/Problems.svelte';

  const cluster = useCluster();
  const verdict = $derived(cluster.verdict.data);
</script>

<Forecast>
  <h2><a href={href({}, 'whatif')}>What if something fails?</a></h2>
  {#if cluster.readiness.data?.unknown}
    <p class="soft">No forecast is available: {cluster.readiness.data.unknown}.</p>
  {:else if cluster.verdict.behind}
    <p class="soft">The forecast is being updated…</p>
  {:else if cluster.risks.length}
    <Problems problems={cluster.risks} label="Risks" />
  {:else if verdict && (verdict.level === 'ok' || verdict.code === 'ready')}
    <p>{verdict.text} <span class="soft">{verdict.detail}</span></p>
  {:else}
    <p class="soft">See each service's expected downtime.</p>
  {/if}
</Forecast>
