<!-- The copies of a database: their roles, their lag, and which of them confirm commits. -->
<script lang="ts">
  import type { Copy, Database } from '../lib/api.ts';
  import { shown } from '../lib/labels.ts';
  import Mark from '../parts/Mark.svelte';

  let { database }: { database: Database } = $props();

  function size(bytes: number) {
    const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];
    const power = Math.min(Math.floor(Math.log2(bytes || 1) / 10), units.length - 1);
    return `${(bytes / 1024 ** power).toFixed(power && 1)} ${units[power]}`;
  }

  function figure({ state, lag_bytes: lag = 0, done_bytes: done = 0, total_bytes: total }: Copy) {
    if (total) return `${Math.min(100, Math.floor((100 * done) / total))} % of ${size(total)}`;
    return state === 'streaming' ? `lag ${size(lag)}` : '';
  }

  function remarks(copy: Copy) {
    const { state, confirms, restart_due: due, problem, findings = [] } = copy;
    const detail: Record<string, string> = {
      primary: `timeline ${database.timeline}`,
      streaming: confirms ? 'confirms' : 'does not confirm',
      sealed: 'receives no WAL until then',
      revoked: 'rejoins as a replica once its server has stopped',
    };
    const restart = due && `needs a restart for ${due.join(', ')}`;
    return [shown(copy).text, detail[state], restart, problem, ...findings.map((f) => f.text)]
      .filter(Boolean)
      .join(', ');
  }

  const summary = $derived(shown(database));
</script>

<section>
  <h2>Replication</h2>
  <p><Mark is={summary.mark} /> {summary.text}</p>
  <ul class="rows">
    {#each database.copies as copy}
      <li>
        <Mark is={shown(copy).mark} />
        <span class="grow">
          {copy.node}<small>{remarks(copy)}</small>
        </span>
        <b class="figure">{figure(copy)}</b>
      </li>
    {/each}
  </ul>
  <p>Connection string<small>{database.connection}</small></p>
  {#if database.jdbc}<p>JDBC URL<small>{database.jdbc}</small></p>{/if}
  {#if database.promote_after}<p>
      Failover from a lost node<small>promote_after = "{database.promote_after}"</small>
    </p>{/if}
</section>
