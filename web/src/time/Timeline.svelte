<script>
  import { untrack } from 'svelte';
  import { count, moment } from '../lib/format.js';
  import { live } from '../lib/live.svelte.js';
  import { Query } from '../lib/query.svelte.js';
  import { adjust, found, route } from '../lib/route.svelte.js';
  import Answer from '../parts/Answer.svelte';
  import Events from '../parts/Events.svelte';
  import Some from '../parts/Some.svelte';
  import Failover from './Failover.svelte';
  import Lanes from './Lanes.svelte';
  import Outages from './Outages.svelte';

  const ranges = new Map([
    ['10 min', 600e3],
    ['1 h', 3600e3],
    ['24 h', 86400e3],
    ['7 d', 7 * 86400e3],
    ['30 d', 30 * 86400e3],
  ]);
  const range = $derived(ranges.has(route.params.last) ? route.params.last : '24 h');
  const at = $derived(Date.parse(route.params.at) || undefined);
  // A moment that somebody has typed or sent may lie before the range.
  const earlier = $derived(at < untrack(() => live.time) - 1.1 * ranges.get(range) ? at : undefined);
  const start = (now) => earlier ?? now - ranges.get(range);
  const past = new Query(() => `/v1/timeline?named=1&from=${new Date(start(untrack(() => live.time))).toISOString()}`, {
    every: 5000,
  });

  /** A young cluster fills the whole width. */
  const from = $derived(
    Math.max(
      start(live.time),
      Math.min(
        live.time - 1000,
        ...(past.data?.nodes ?? []).map((lane) => Date.parse(lane.spans[0]?.from) || Infinity),
      ),
    ),
  );
  const upToMoment = (events) => (events ?? []).filter((e) => !(Date.parse(e.time) > at) && found(e.text));
  const suffix = $derived(at ? ` up to ${moment(at)}` : '');
</script>

<div class="bar">
  <h1 class="grow">
    {past.data
      ? `${count(past.data.outages?.filter((o) => !o.planned).length ?? 0, 'unplanned outage')} since ${moment(from)}`
      : 'Timeline'}
  </h1>
  <div class="bar" role="group" aria-label="Show the last">
    {#each ranges.keys() as last}<button aria-pressed={last === range} onclick={() => adjust({ last, at: '' })}>
        {last}
      </button>{/each}
  </div>
</div>
<Lanes past={past.data ?? {}} {from} {at} />
<Answer to={past}>
  {#snippet children({ failovers, outages, orders })}
    <div class="columns">
      <div>
        <section>
          <h2>Failovers from lost nodes</h2>
          <Some items={failovers?.toReversed()} first={5} none="No node was lost in this period.">
            {#snippet children(failovers)}
              {#each failovers as failover, i (failover.cause + failover.began)}<Failover
                  {failover}
                  open={i === 0}
                />{/each}
            {/snippet}
          </Some>
        </section>
        <Outages outages={outages?.filter((o) => found(o.service)) ?? []} {from} />
      </div>
      <div>
        <section>
          <h2>Requests{suffix}</h2>
          <Events events={upToMoment(orders)} first={5} none="No requests in this period." />
        </section>
        <section>
          <h2>Events{suffix}</h2>
          <Events events={upToMoment(live.events)} first={14} none="No events are stored for this period." />
        </section>
      </div>
    </div>
  {/snippet}
</Answer>
