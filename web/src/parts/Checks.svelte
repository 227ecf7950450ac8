<!-- A grid of a service's health checks by the nodes that run them. -->
<script lang="ts">
  import type { CheckStatus } from '../lib/api.ts';
  import { count, list } from '../lib/format.js';
  import { addressesOn, type ServiceView } from '../lib/services.ts';
  import Mark from './Mark.svelte';

  let { service, mostNodes = 6 }: { service: ServiceView; mostNodes?: number } = $props();
  const marks: Record<string, string> = {
    passing: 'ok',
    failing: 'bad',
    overloaded: 'warn',
    warning: 'warn',
    starting: 'busy',
    unknown: 'unknown',
  };

  const results = $derived(service.main.checks.flatMap((check) => check.results ?? []));
  const all = $derived([...new Set(results.map((r) => r.node))]);
  /** If not all nodes fit, those with a problem come first. */
  const nodes = $derived.by(() => {
    const troubled = results.filter((r) => r.state !== 'passing').map((r) => r.node);
    return all.length > mostNodes ? [...new Set([...troubled, ...all])].slice(0, mostNodes) : all;
  });
  const heldBy = (node: string) => list(addressesOn(service, node));
  const reasons = (check: CheckStatus) => new Set(check.results?.flatMap((r) => r.reason ?? []));
</script>

<table aria-label="Health checks of {service.name}">
  <thead>
    <tr>
      <th scope="col">{service.name}</th>
      {#each nodes as node (node)}
        <th scope="col">
          <b>{node}</b>
          {#if heldBy(node)}<span class="holds">holds {heldBy(node)}</span>{/if}
        </th>
      {/each}
    </tr>
  </thead>
  <tbody>
    {#each service.main.checks as check}
      <tr>
        <th scope="row">
          {check.name}
          {#each reasons(check) as reason}<small>{reason}</small>{/each}
        </th>
        {#each nodes as node (node)}
          {@const result = check.results?.find((r) => r.node === node)}
          {@const mark = marks[result?.state ?? ''] ?? 'off'}
          <td class={mark} title={result?.reason}><Mark is={mark} /> {result?.state ?? 'not checked'}</td>
        {/each}
      </tr>
    {/each}
  </tbody>
</table>
{#if all.length > nodes.length}<small>and {count(all.length - nodes.length, 'more node')}</small>{/if}

<style>
  table {
    margin-bottom: 12px;
    table-layout: fixed;
  }
  thead th {
    vertical-align: top;
    &:first-child {
      width: 38%;
    }
  }
  /* A panel has little room, and must not break the word of a state. */
  :global(.panel) thead th:first-child {
    width: 28%;
  }
  .holds {
    display: inline-block;
    max-width: 100%;
  }
  td {
    padding-right: 0;
    &.bad {
      background: var(--bad-tint);
    }
    &.warn {
      background: var(--warn-tint);
    }
  }
</style>
