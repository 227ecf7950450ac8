<!-- What clients get, the next step if an administrator is needed, and the problems with the most urgent first. -->
<script lang="ts">
  import { useCluster } from '../lib/cluster.svelte.ts';
  import { live } from '../lib/live.svelte.js';
  import Fix from '../parts/Fix.svelte';
  import Mark from '../parts/Mark.svelte';
  import Problems from '../parts/Problems.svelte';
  import Remedy from '../parts/Remedy.svelte';

  const MOST_REMEDIES = 3;
  const tints: Record<string, string> = { warn: 'degraded', bad: 'failing' };
  const cluster = useCluster();
  const { mark, headline, needy, problems } = $derived(cluster.health);
  const first = $derived(needy.length ? undefined : problems.at(0));
</script>

<div class="health {live.stale ? '' : tints[mark]}">
  <Mark is={live.stale ? 'off' : mark} size={18} />
  <div class="grow">
    <h1>{live.stale ? 'Last known: ' : ''}{headline}</h1>
    {#each needy.slice(0, MOST_REMEDIES) as service (service.name)}<Remedy {service} primary />{/each}
    {#if first}
      <div class="bar">
        <p class="grow first"><b>{first.text}</b>{first.hint}</p>
        {#if first.fix}<Fix fix={first.fix} />{/if}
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
  /* A headline can have several sentences, and must leave room for the next step on a phone. */
  h1 {
    font-size: clamp(16px, 3cqw, 22px);
    line-height: 1.35;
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
  }
  .others {
    padding-inline: min(28px, var(--gutter));
  }
</style>
