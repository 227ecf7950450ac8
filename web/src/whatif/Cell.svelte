<!-- What one failure would do to one service. -->
<script lang="ts">
  import type { Effect } from '../lib/api.ts';
  import { lasting, outage, outcome } from '../lib/words.js';

  let { effect, ofNetwork = false }: { effect?: Effect; ofNetwork?: boolean } = $props();
</script>

<!-- No failover helps against the loss of a whole network, so that is not highlighted. -->
<td class:warn={lasting(effect) && !ofNetwork} title={effect?.why}>
  {#if !effect}
    <span class="soft">–</span>
  {:else if lasting(effect)}
    <b>{outage(effect)}</b>
  {:else if effect.outage}
    <b>{outage(effect)}</b><small>{outcome(effect)}</small>
  {:else}
    <span class="soft">{effect.outcome === 'fewer' ? 'fewer instances' : 'unaffected'}</span>
  {/if}
</td>

<style>
  td {
    padding-right: 4px;
  }
  .warn {
    background: var(--warn-tint);
  }
</style>
