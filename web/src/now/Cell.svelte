<script>
  import { lasting, outage, placeWords } from '../lib/words.js';
  import Mark from '../parts/Mark.svelte';

  let { effect, place, next, ofNode, ofNetwork, longest } = $props();
  // No fail-over helps against the loss of a whole network, so that asks nobody to act.
  const risk = $derived(lasting(effect) && !ofNetwork);
  const hurts = $derived(risk || effect?.outage > 0);
  const troubled = $derived(place === 'bad' || place === 'unknown');
</script>

<td class:warn={risk} class:bad={troubled} title={effect?.why}>
  {#if place}<Mark is={place} label={place === 'ok' || hurts ? placeWords[place] : undefined} />{:else if next}<Mark
      is="next"
    />{/if}
  {#if hurts && !troubled}
    <b>{outage(effect)}</b>
    {#if effect.outage}<span class="length" style:width="{(64 * effect.outage) / longest}px"></span>{/if}
  {:else if place === 'ok' || !ofNode}
    <span class="soft">{effect ? outage(effect) : '–'}</span>
  {:else}
    <span class:soft={!troubled}>{[placeWords[place], next && 'next'].filter(Boolean).join(', ')}</span>
  {/if}
</td>

<style>
  td {
    padding-right: 4px;
  }
  .warn {
    background: var(--warn-tint);
  }
  .bad {
    background: var(--bad-tint);
  }
  .length {
    display: block;
    min-width: 3px;
    height: 3px;
    margin-top: 6px;
    border-radius: 2px;
    background: var(--control);
  }
</style>
