<!-- The cluster's health status, and its problems with the most urgent one first. -->
<script lang="ts">
  import { useCluster } from '../lib/cluster.svelte.ts';
  import { live } from '../lib/live.svelte.js';
  import { levelMark } from '../lib/words.js';
  import Fix from '../parts/Fix.svelte';
  import Mark from '../parts/Mark.svelte';
  import Problems from '../parts/Problems.svelte';

  const cluster = useCluster();
  const { level, problems } = $derived(cluster.health);
  const first = $derived(level === 'ok' ? undefined : problems.at(0));
  const titles: Record<string, string> = { ok: 'Healthy', degraded: 'Degraded', failing: 'Failing' };
</script>

<div class="health {live.stale ? '' : level}" aria-busy={!level}>
  <Mark is={level && !live.stale ? levelMark[level] : 'off'} size={18} />
  <div class="grow">
    <h1>{live.stale ? 'Last known: ' : ''}{level ? titles[level] : 'Loading…'}</h1>
    {#if first}
      <div class="bar">
        <p class="grow first"><b>{first.text}</b>{first.hint}</p>
        {#if first.fix}<Fix fix={first.fix} primary />{/if}
      </div>
    {/if}
  </div>
</div>
<div class="others"><Problems {problems} from={first ? 1 : 0} label="Other problems" /></div>

<style>
  .health {
    display: flex;
    gap: 12px;
    align-items: baseline;
    padding: 16px min(24px, var(--gutter));
    border-radius: 10px;
    background: var(--shade);
  }
  .degraded {
    background: var(--warn-tint);
  }
  .failing {
    background: var(--bad-tint);
  }
  b {
    display: block;
  }
  .first {
    flex-basis: 380px;
    margin: 4px 0;
    font-size: 15px;
    line-height: 24px;
  }
  .others {
    padding-inline: min(28px, var(--gutter));
  }
</style>
