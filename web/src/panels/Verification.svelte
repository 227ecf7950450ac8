<!-- The spare nodes of a service, and the list of what is not verified. The list needs a survey of the hosts. -->
<script lang="ts">
  import type { Report, Service } from '../lib/api.ts';
  import { useCluster } from '../lib/cluster.svelte.ts';
  import { list } from '../lib/format.js';
  import { Query } from '../lib/query.svelte.js';
  import Spares from './Spares.svelte';

  let { name }: { name: string } = $props();
  const cluster = useCluster();
  const own = (report?: Report): Service | undefined => report?.services?.find((s) => s.id === name);
  const current = $derived(own(cluster.report));
  // A survey requests every site, so it is repeated only when the forecast's own list changes, or once a minute.
  const survey = new Query<Report>(() => `/v1/readiness?named=1&survey=${encodeURIComponent(name)}`, {
    on: () => JSON.stringify([current?.on, current?.not_verified]),
    pause: 5000,
    every: 60000,
  });
  const entries = $derived((own(survey.data) ?? current)?.not_verified ?? []);
  const isDoubted = (node: string) => entries.some((entry) => !entry.nodes || entry.nodes.includes(node));
  const spares = $derived(
    current?.spares?.map((x) => (x.verdict === 'fit' && isDoubted(x.node) ? { ...x, verdict: 'unverified' } : x)),
  );
</script>

<Spares {spares} />
{#if entries.length}
  <section>
    <h2>Not verified</h2>
    <ul class="rows">
      {#each entries as { text, nodes, remedy }}
        <li>
          <span class="grow">{nodes ? `On ${list(nodes)}: ` : ''}{text}<small>Remedy: {remedy}</small></span>
        </li>
      {/each}
    </ul>
  </section>
{/if}
