<!-- A row for each site that was down while its service served others. -->
<script lang="ts">
  import type { Timeline } from '../lib/api.ts';
  import { percent } from '../lib/format.js';
  import { Query } from '../lib/query.svelte.js';

  let { service }: { service: string } = $props();
  const DAYS = 30; // as for the service itself
  const from = new Date(Date.now() - DAYS * 86_400_000).toISOString();
  // The figures run until now whatever the end, and an early end leaves the lanes out.
  const past = new Query<Timeline>(() => `/v1/timeline?named=1&from=${from}&to=${from}`, { pause: 2000, every: 5000 });
</script>

{#each past.data?.sites?.filter((a) => a.service === service) ?? [] as { site, ratio }}
  <li><span class="grow">{site}</span><b>{percent(ratio)}</b></li>
{/each}
