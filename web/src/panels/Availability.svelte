<script>
  import { count, moment, percent, span } from '../lib/format.js';
  import { Query } from '../lib/query.svelte.js';
  import SiteAvailability from './SiteAvailability.svelte';

  let { service } = $props();
  const all = new Query(() => '/v1/availability?named=1', { pause: 2000, every: 5000 });
  const record = $derived(all.data?.find((a) => a.service === service.name));
  const drill = $derived(record?.last_drill);
  const sum = ({ count: times, total }, uncertain) =>
    times ? `${count(times, 'time')}, ${uncertain ? 'up to ' : ''}${span(total)}` : 'none';
</script>

{#if record}
  <section>
    <h2>Since {moment(record.from)}</h2>
    <ul class="rows">
      <li>
        <span class="grow">Available</span><b>
          {record.unobserved || record.uncertain ? 'at least ' : ''}{percent(record.ratio)}
        </b>
      </li>
      {#if service.main.checks.length}<SiteAvailability service={service.name} />{/if}
      <li><span class="grow">Unplanned downtime</span>{sum(record.unplanned, record.uncertain)}</li>
      <li><span class="grow">Planned downtime</span>{sum(record.planned)}</li>
      {#if record.unobserved}<li>
          <span class="grow">Unobserved<small>An outage may be missing; not counted as available</small></span>{span(
            record.unobserved,
          )}
        </li>{/if}
      <li>
        <span class="grow">
          Last drill{#if drill}<small>{moment(drill.begun)} {drill.error}</small>{/if}
        </span>
        {drill ? (drill.result ? `${drill.result}, ${span(drill.outage)}` : 'in progress') : 'none'}
      </li>
    </ul>
  </section>
{/if}
