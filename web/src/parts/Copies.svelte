<!-- The copies of a volume: which is the primary, which have every write, and how far a resync is. -->
<script lang="ts">
  import type { Volume, VolumeCopy } from '../lib/api.ts';
  import Mark from './Mark.svelte';

  let { volume }: { volume: Volume } = $props();

  /** 'ha status' uses the same words. */
  const words = {
    missing: 'not created',
    current: 'current',
    stale: 'may lack writes',
    synchronising: 'synchronising',
    'set-aside': 'set aside',
  };
  const marks = { missing: 'off', current: 'copy', stale: 'warn', synchronising: 'busy', 'set-aside': 'warn' };

  const isPrimary = (copy: VolumeCopy) => copy.node === volume.primary;

  function markOf(copy: VolumeCopy) {
    if (copy.problem || (isPrimary(copy) && volume.frozen)) return 'bad';
    return isPrimary(copy) ? 'ok' : marks[copy.state];
  }

  function remarks(copy: VolumeCopy) {
    const role = isPrimary(copy) ? ['primary'] : [];
    const frozen = isPrimary(copy) && volume.frozen && 'writes are frozen';
    return [...role, words[copy.state], frozen, copy.problem].filter(Boolean).join(', ');
  }
</script>

<ul class="rows" aria-label="Copies of {volume.id}">
  {#each volume.copies as copy (copy.node)}
    {@const { node, state, percent = 0 } = copy}
    <li>
      <Mark is={markOf(copy)} />
      <span class="grow">{node}<small>{remarks(copy)}</small></span>
      {#if state === 'synchronising'}
        <progress max="100" value={percent} aria-label="Resync of {node}"></progress>
        <b class="figure">{percent} %</b>
      {/if}
    </li>
  {/each}
</ul>
{#if volume.copies.some((copy) => copy.state !== 'missing')}
  <p><small>The replication is {volume.encrypted ? 'encrypted' : 'not encrypted'}.</small></p>
{/if}

<style>
  progress {
    align-self: center;
    width: 30%;
    accent-color: var(--accent);
  }
  .figure {
    align-self: center;
  }
</style>
