<!-- The health checks, and the backends of a balancer. -->
<script lang="ts">
  import type { ServiceView } from '../lib/services.ts';
  import Checks from '../parts/Checks.svelte';
  import Mark from '../parts/Mark.svelte';

  let { service }: { service: ServiceView } = $props();
  const { checks, unhealthy } = $derived(service.main);
  const backends = $derived(service.resources.flatMap((resource) => resource.backends));
  const marks: Record<string, string> = { serving: 'ok', draining: 'busy' };
</script>

{#if checks.some((check) => check.results)}
  <section>
    <h2>Health checks</h2>
    <Checks {service} mostNodes={3} />
  </section>
{:else if unhealthy.length}
  <!-- A node of 0.6 reports only one reason. -->
  <section>
    <h2>Failing health checks</h2>
    <ul class="rows">
      {#each unhealthy as { node, reason }}
        <li><Mark is="bad" /><span class="grow">{node}<small>{reason}</small></span></li>
      {/each}
    </ul>
  </section>
{/if}
{#if backends.length}
  <section>
    <h2>Share of new connections</h2>
    <ul class="rows">
      {#each backends as { node, state, share, connections, reason }}
        <li>
          <Mark is={marks[state] ?? 'bad'} />
          <span class="grow">
            {node}<small>{[state, connections && `${connections} open`, reason].filter(Boolean).join(', ')}</small>
          </span>
          <b class="figure">{share} %</b>
        </li>
      {/each}
    </ul>
  </section>
{/if}
