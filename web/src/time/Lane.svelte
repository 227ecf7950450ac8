<script>
  import { list, moment } from '../lib/format.js';
  import { live } from '../lib/live.svelte.js';
  import Name from '../parts/Name.svelte';

  let { kind, lane, share, at } = $props();

  const words = (span) =>
    ({ serving: list(span.on, 3), planned: 'down, as planned', unplanned: 'down', unobserved: 'not known' })[
      span.state
    ] ?? span.state;
  const tones = {
    serving: 'well',
    online: 'well',
    unplanned: 'failed',
    lost: 'failed',
    fenced: 'failed',
    removed: 'none',
  };

  // Without quorum nothing is recorded, so the last span does not last until now.
  const unrecorded = $derived(live.status.as_of ? [{ from: live.status.as_of, state: 'not known' }] : []);
  const spans = $derived(
    [...lane.spans, ...unrecorded].filter((span, i, all) => i === 0 || words(span) !== words(all[i - 1])),
  );
  const starts = $derived(spans.map((span) => Date.parse(span.from)));
  const then = $derived(spans[starts.findLastIndex((start) => !(start > at))]);
</script>

<li>
  <span class="clip"><Name {kind} name={lane.name} /></span>
  <div class="track" aria-hidden="true">
    {#each spans as span, i}
      {@const [left, right] = [share(starts[i]), share(starts[i + 1] ?? Infinity)]}
      {#if right > 0}
        <div
          class="span {tones[span.state] ?? 'planned'}"
          style:left="{100 * left}%"
          style:width="{100 * (right - left)}%"
          title="{moment(span.from)} {words(span)} {span.why ?? ''}"
        >
          <span class="clip">{words(span)}</span>
        </div>
      {/if}
    {/each}
    <i style:left="{100 * share(at ?? Infinity)}%"></i>
  </div>
  <span class="clip" class:bad={tones[then?.state] === 'failed'} title={then?.why}>
    {then ? words(then) : 'no record'}
  </span>
</li>

<style>
  li {
    display: grid;
    grid-template-columns: var(--lane);
    gap: 12px;
    align-items: center;
    height: 28px;
  }
  .track {
    position: relative;
    height: 22px;
  }
  .span {
    position: absolute;
    min-width: 3px;
    height: 100%;
    border-radius: 2px;
    container-type: inline-size;
    font-size: 12px;
    line-height: 22px;
  }
  .span span {
    display: block;
    padding-left: 8px;
  }
  .well {
    background: var(--ok-tint);
    box-shadow: -1px 0 var(--paper);
  }
  .planned {
    z-index: 1;
    background: var(--soft);
    color: var(--paper);
  }
  .failed {
    z-index: 2;
    background: var(--bad);
    color: var(--paper);
  }
  i {
    position: absolute;
    z-index: 2;
    inset-block: -3px;
    border-left: 2px solid var(--accent);
  }
  @container (width < 700px) {
    li {
      gap: 2px 12px;
      height: auto;
      padding: 4px 0;
    }
    .track {
      grid-area: 2 / 1 / auto / -1;
    }
    li > :last-child {
      grid-column: 3;
    }
  }
  @container (width < 46px) {
    .span span {
      display: none;
    }
  }
</style>
