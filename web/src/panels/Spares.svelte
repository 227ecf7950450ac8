<!-- What has passed and failed on each node that may take a service over. -->
<script lang="ts">
  import type { NodeFitness } from '../lib/api.ts';
  import Mark from '../parts/Mark.svelte';

  let { spares = [] }: { spares?: NodeFitness[] } = $props();
  const marks: Record<string, string> = { fit: 'ok', unfit: 'warn' };
</script>

{#if spares.length}
  <section>
    <h2>Spare nodes</h2>
    <ul class="rows">
      {#each spares as { node, verdict, requests, verified, faults = [] }}
        <li>
          <Mark is={marks[verdict] ?? 'dot'} />
          <span class="grow">
            {node}
            {#each faults as fault}<small class="warn">{fault}</small>{/each}
            {#if requests}<small>Verified: {requests.join(', ')}</small>{/if}
            {#if verified}<small>Passed: {verified.join(', ')}</small>{/if}
          </span>
          <b class:warn={verdict === 'unfit'}>{verdict}</b>
        </li>
      {/each}
    </ul>
  </section>
{/if}
