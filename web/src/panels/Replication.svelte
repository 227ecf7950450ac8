<!-- The copies of a database: their roles, their lag, and which of them confirm commits. -->
<script lang="ts">
  import type { Copy, Database } from '../lib/api.ts';
  import Mark from '../parts/Mark.svelte';

  let { database }: { database: Database } = $props();
  const marks: Record<string, string> = {
    primary: 'ok',
    streaming: 'ok',
    unusable: 'bad',
    stopped: 'off',
    offline: 'off',
    unknown: 'unknown',
  };

  function size(bytes: number) {
    const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];
    const power = Math.min(Math.floor(Math.log2(bytes || 1) / 10), units.length - 1);
    return `${(bytes / 1024 ** power).toFixed(power && 1)} ${units[power]}`;
  }

  function figure({ state, lag_bytes: lag = 0, done_bytes: done = 0, total_bytes: total }: Copy) {
    if (total) return `${Math.min(100, Math.floor((100 * done) / total))} % of ${size(total)}`;
    return state === 'streaming' ? `lag ${size(lag)}` : '';
  }

  const summary = $derived.by(() => {
    const { state, why, confirmations } = database;
    if (state !== 'serving') return why ? `${state}: ${why}` : state;
    if (!confirmations) return 'The primary commits without a replica.';
    return `${confirmations === 1 ? '1 replica confirms' : `${confirmations} replicas confirm`} each commit.`;
  });
</script>

<section>
  <h2>Replication</h2>
  <p>{summary}</p>
  <ul class="rows">
    {#each database.copies as copy}
      <li>
        <Mark is={copy.problem ? 'warn' : (marks[copy.state] ?? 'busy')} />
        <span class="grow">
          {copy.node}<small>{[copy.state, copy.confirms && 'confirms', copy.problem].filter(Boolean).join(', ')}</small>
        </span>
        <b class="figure">{figure(copy)}</b>
      </li>
    {/each}
  </ul>
  <p>Connection string<small>{database.connection}</small></p>
</section>
