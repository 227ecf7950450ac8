<!-- Where everything was, with a slider that reads any moment. -->
<script>
  import { clock, day, moment } from '../lib/format.js';
  import { live } from '../lib/live.svelte.js';
  import { adjust, found } from '../lib/route.svelte.js';
  import Some from '../parts/Some.svelte';
  import Lane from './Lane.svelte';

  let { past, from, at } = $props();
  const STEPS = 500;
  const length = $derived(live.time - from);
  const share = (time) => Math.min(1, Math.max(0, (time - from) / length));
  const tick = (time) => (length > 3 * 86400e3 ? day(time) : clock(time).slice(0, length > 1800e3 ? 5 : 8));

  const failures = (lane) => lane.spans.filter((s) => s.state === 'unplanned').length;
  const services = $derived.by(() => {
    const lanes = past.services?.filter((lane) => found(lane.name)) ?? [];
    return lanes.length > 12 ? lanes.sort((a, b) => failures(b) - failures(a)) : lanes;
  });

  // An outage of a second is too narrow for the slider: these are the moments to step through.
  const changes = $derived(
    [...(past.nodes ?? []), ...services]
      .flatMap((lane) => lane.spans.map((s) => Date.parse(s.from)))
      .filter((time) => time >= from)
      .sort((a, b) => a - b),
  );
  const previous = $derived(changes.findLast((time) => time < (at ?? Infinity)));

  const go = (time) => adjust({ at: time < live.time ? new Date(time).toISOString() : '' });
  const local = (time) => new Date(time - new Date(time).getTimezoneOffset() * 60_000).toISOString().slice(0, 19);
</script>

<section aria-label="Where everything was">
  <div class="line"><b class="reading">{at ? moment(at) : 'now'}</b></div>
  <ul>
    {#each past.nodes as lane (lane.name)}<Lane kind="node" {lane} {share} {at} />{/each}
  </ul>
  <Some items={services} first={12}>
    {#snippet children(lanes)}<ul>
        {#each lanes as lane (lane.name)}<Lane kind="service" {lane} {share} {at} />{/each}
      </ul>{/snippet}
  </Some>
  <div class="line">
    <input
      type="range"
      max={STEPS}
      aria-label="Moment"
      aria-valuetext={at ? moment(at) : 'now'}
      value={at ? Math.round(share(at) * STEPS) : STEPS}
      oninput={(event) => go(from + (length * event.target.value) / STEPS)}
    />
    <div class="ticks" aria-hidden="true">
      {#each [0, 1, 2, 3] as i}<small>{tick(from + (length * i) / 4)}</small>{/each}<small>now</small>
    </div>
  </div>
  <div class="bar">
    <button onclick={() => go(previous ?? at)}>Previous change</button>
    <button onclick={() => go(changes.find((time) => time > at))}>Next change</button>
    <button aria-pressed={!at} onclick={() => go()}>Now</button>
    <input
      type="datetime-local"
      step="1"
      aria-label="Go to a moment"
      value={at ? local(at) : ''}
      onchange={(event) => Date.parse(event.target.value) > 0 && go(Date.parse(event.target.value))}
    />
  </div>
</section>

<style>
  section {
    --lane: min(140px, 20cqw) minmax(0, 1fr) min(170px, 21cqw);
    margin-top: 16px;
  }
  ul {
    margin: 4px 0 12px;
  }
  .line {
    display: grid;
    grid-template-columns: var(--lane);
    gap: 0 12px;
  }
  .reading {
    grid-column: 3;
    color: var(--accent);
  }
  [type='range'] {
    grid-column: 2;
    margin: 0 -8px;
    height: 24px;
    appearance: none;
    background: linear-gradient(var(--control) 0 0) center / calc(100% - 16px) 2px no-repeat;
    cursor: ew-resize;
  }
  .ticks {
    display: flex;
    grid-column: 2;
    justify-content: space-between;
  }
  .bar {
    justify-content: center;
    margin-top: 12px;
  }
  @container (width < 700px) {
    section {
      --lane: minmax(0, 1fr) 0 auto;
    }
    [type='range'],
    .ticks {
      grid-column: 1 / -1;
    }
    small:nth-child(even) {
      display: none;
    }
  }
</style>
