<!-- The copies of a volume: which is the primary, which have every write, and how far a resync is. -->
<script lang="ts">
  import type { Rehearsal, Volume, VolumeCopy } from '../lib/api.ts';
  import { distance, span } from '../lib/format.js';
  import { shown } from '../lib/labels.ts';
  import Mark from './Mark.svelte';

  let { volume }: { volume: Volume } = $props();

  const isPrimary = (copy: VolumeCopy) => copy.node === volume.primary;
  const spare = $derived(volume.primary ? volume.copies.find((copy) => !isPrimary(copy)) : undefined);
  const startOf = (rehearsal: Rehearsal) => Object.values(rehearsal.starts ?? {}).reduce((sum, took) => sum + took, 0);
</script>

<ul class="rows" aria-label="Copies of {volume.id}">
  {#each volume.copies as copy (copy.node)}
    {@const { node, state, percent = 0 } = copy}
    {@const { mark, text } = shown(copy)}
    <li>
      <Mark is={mark === 'ok' && !isPrimary(copy) ? 'copy' : mark} />
      <span class="grow">{node}<small>{isPrimary(copy) ? 'primary, ' : ''}{text}</small></span>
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
{#if spare}
  {@const { node, rehearsal } = spare}
  <p>
    <small>
      {#if !rehearsal}
        Not rehearsed on {node}.
      {:else if rehearsal.error}
        The rehearsal on {node} failed {distance(rehearsal.time)} ago: {rehearsal.error}
      {:else}
        The rehearsal on {node} passed {distance(rehearsal.time)} ago, with a start of {span(startOf(rehearsal))}.
      {/if}
    </small>
  </p>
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
