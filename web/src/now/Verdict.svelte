<!-- Must I do something now? -->
<script>
  import { useCluster } from '../lib/cluster.svelte.js';
  import { live } from '../lib/live.svelte.js';
  import { levelMark } from '../lib/words.js';
  import Order from '../orders/Order.svelte';
  import Command from '../parts/Command.svelte';
  import Mark from '../parts/Mark.svelte';
  import Some from '../parts/Some.svelte';
  import LastChange from './LastChange.svelte';

  const query = useCluster().verdict;
  const verdict = $derived(query.data ?? { text: query.error || 'Looking at the cluster…' });
  const old = $derived(query.data && (live.stale || query.behind));
  const firstWith = (mend) => [verdict, ...(verdict.others ?? [])].find((t) => t.mend?.command === mend?.command);
</script>

{#snippet remedy(mend, primary)}
  {#if mend}
    <span class="bar">
      <Command text={mend.command} />
      <Order do={mend.order} resource={mend.resource} node={mend.node} {primary} />
    </span>
  {/if}
{/snippet}

<div class="verdict {old ? '' : verdict.level}" aria-busy={!query.data}>
  <Mark is={(!old && levelMark[verdict.level]) || 'off'} size={18} />
  <div class="grow">
    <h1>{old ? 'Last known: ' : ''}{verdict.text}</h1>
    <div class="bar">
      <p class="grow detail">{verdict.detail}</p>
      {@render remedy(verdict.mend, true)}
    </div>
    {#if verdict.code === 'away' && (verdict.mend || live.status.failures)}<LastChange />{/if}
  </div>
</div>
<div class="others">
  <Some items={verdict.others} first={2}>
    {#snippet children(troubles)}
      <ul class="rows" aria-label="Other troubles">
        {#each troubles as trouble}
          <li>
            <Mark is={levelMark[trouble.level]} label={trouble.level} />
            <span class="grow text">{trouble.text}<small>{trouble.detail}</small></span>
            {#if firstWith(trouble.mend) === trouble}{@render remedy(trouble.mend, false)}{/if}
          </li>
        {/each}
      </ul>
    {/snippet}
  </Some>
</div>

<style>
  .verdict {
    display: flex;
    gap: 12px;
    align-items: baseline;
    padding: 20px min(24px, var(--gutter));
    border-radius: 10px;
    background: var(--shade);
  }
  .degraded {
    background: var(--warn-tint);
  }
  .failing {
    background: var(--bad-tint);
  }
  .detail {
    flex-basis: 380px;
    margin: 4px 0;
    font-size: 15px;
    line-height: 24px;
  }
  .rows > li {
    flex-wrap: wrap;
  }
  .others {
    padding-inline: min(28px, var(--gutter));
  }
  li:first-child {
    border: 0;
  }
  .text {
    flex-basis: 260px;
  }
</style>
