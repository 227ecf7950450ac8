<!-- The tie-breaker's store, and each node's access to it. -->
<script lang="ts">
  import type { Tiebreaker, TiebreakerNode } from '../lib/api.ts';
  import { live } from '../lib/live.svelte.js';
  import Mark from '../parts/Mark.svelte';
  import Name from '../parts/Name.svelte';

  let { tiebreaker }: { tiebreaker: Tiebreaker } = $props();

  const marks: Record<string, string> = { reachable: 'ok', unreachable: 'warn' };

  function access({ store, latency }: TiebreakerNode) {
    if (store === 'reachable') return `reaches the store in ${latency ? latency / 1e6 : '<1'} ms`;
    return store === 'unreachable' ? 'cannot use the store' : 'access to the store is not known';
  }
</script>

<section>
  <h2>Tie-breaker: {tiebreaker.summary}</h2>
  <p class="soft">{tiebreaker.kind} {tiebreaker.address}{tiebreaker.invalid ? `: ${tiebreaker.invalid}` : ''}</p>
  <ul class="rows">
    {#each tiebreaker.nodes ?? [] as node (node.name)}
      {@const fault = node.name === live.status.node && (tiebreaker.error || tiebreaker.degraded)}
      <li>
        <span class="name"><Name kind="node" name={node.name} /></span>
        <span class="grow">
          <Mark is={fault ? 'warn' : (marks[node.store] ?? 'off')} />
          {access(node)}
          {#if fault}<small>{fault}</small>{/if}
        </span>
      </li>
    {/each}
  </ul>
</section>

<style>
  .name {
    flex: none;
    width: 20%;
  }
  p {
    overflow-wrap: anywhere;
  }
</style>
