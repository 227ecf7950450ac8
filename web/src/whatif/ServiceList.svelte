<!-- Takes the matrix's place where that does not fit: each service with the failure that harms it most. -->
<script>
  import { useCluster } from '../lib/cluster.svelte.ts';
  import { faultName, lasting, outage } from '../lib/words.js';
  import Name from '../parts/Name.svelte';

  let { services } = $props();
  const cluster = useCluster();
</script>

<ul class="rows" aria-label="Expected downtime">
  {#each services as service (service.name)}
    {@const { worst, worst_if, next } = cluster.forecast(service) ?? {}}
    <li>
      <span class="grow">
        <Name kind="service" name={service.name} /><small>
          now {service.text}{next ? `; would move to ${next}` : ''}
        </small>
      </span>
      {#if worst}
        <span class="worst">
          <b class:warn={lasting(worst)}>{outage(worst)}</b><small>if {faultName(worst_if)} fails</small>
        </span>
      {/if}
    </li>
  {/each}
</ul>

<style>
  .worst {
    flex: none;
    max-width: 50%;
    text-align: right;
  }
</style>
