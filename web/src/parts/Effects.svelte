<!-- What a failure or an order does to services, and for how long. -->
<script>
  import { span } from '../lib/format.js';
  import { lasting, outage, outcome, worstFirst } from '../lib/words.js';
  import Mark from './Mark.svelte';
  import Some from './Some.svelte';

  let { effects, none = 'No service would be affected.' } = $props();
  const stages = (effect) =>
    effect.stages?.map((s) => `${s.name} ${span(s.takes)}${s.basis === 'guessed' ? ' (a guess)' : ''}`).join(' + ');
</script>

<Some items={effects?.toSorted(worstFirst)} first={8} {none}>
  {#snippet children(effects)}
    <ul class="rows">
      {#each effects as effect}
        <li>
          <Mark is={lasting(effect) ? 'warn' : effect.outcome === 'moves' ? 'next' : 'dot'} />
          <span class="grow">
            <b>{effect.service}</b>
            {outcome(effect)}<small>{effect.why ?? (effect.stages?.length > 1 ? stages(effect) : '')}</small>
          </span>
          <b class="figure" class:warn={lasting(effect)}>{outage(effect)}</b>
        </li>
      {/each}
    </ul>
  {/snippet}
</Some>
