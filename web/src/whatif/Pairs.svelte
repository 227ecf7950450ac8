<script>
  import { list, span } from '../lib/format.js';
  import { Query } from '../lib/query.svelte.js';
  import { href } from '../lib/route.svelte.js';
  import { lasting } from '../lib/words.js';
  import Answer from '../parts/Answer.svelte';
  import Mark from '../parts/Mark.svelte';
  import Some from '../parts/Some.svelte';

  const report = new Query(() => '/v1/readiness?named=1&pairs=1', { pause: 2000 });

  function summary({ effects = [] }) {
    const away = effects.filter(lasting);
    if (away.length) return `${list(away.map((e) => e.service))} would be down: ${away[0].why}`;
    return effects.length
      ? `All services would be back within ${span(Math.max(...effects.map((e) => e.outage ?? 0)))}`
      : 'No service would be affected';
  }
</script>

<section>
  <h2>Double failures</h2>
  <Answer to={report}>
    {#snippet children({ pairs, unknown, skipped_pairs: skipped })}
      <Some items={pairs} first={8} none={unknown ?? 'No double failure is worse than its single failures.'}>
        {#snippet children(pairs)}
          <ul class="rows">
            {#each pairs as pair}
              <li>
                <Mark is={lasting(pair) ? 'warn' : 'dot'} /><span class="grow">
                  <a href={href({ without: String(pair.faults) }, 'map')}>{pair.text}</a><small>{summary(pair)}</small>
                </span>
              </li>
            {/each}
          </ul>
        {/snippet}
      </Some>
      {#if skipped}<small>
          {skipped} cases were skipped because of the cluster's size. The map simulates any that you choose.
        </small>{/if}
    {/snippet}
  </Answer>
</section>
