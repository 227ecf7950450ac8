<!-- Where each service runs, its state, its virtual IPs and its fail counts. -->
<script lang="ts">
  import { list } from '../lib/format.js';
  import { backendText, type ResourceView } from '../lib/resources.ts';
  import { route } from '../lib/route.svelte.js';
  import type { ServiceView } from '../lib/services.ts';
  import Mark from '../parts/Mark.svelte';
  import Name from '../parts/Name.svelte';

  let { services }: { services: ServiceView[] } = $props();

  const MOST_FAILURES = 3;
  const otherPlaces = {
    copy: 'replica on',
    busy: 'starting on',
    stopping: 'stopping on',
    off: 'partly on',
    bad: 'failed on',
    unhealthy: 'unhealthy on',
    backup: 'backup on',
    unfit: 'unfit on',
    unknown: 'may run on',
  };
  const hasAddresses = $derived(services.some((s) => s.addresses.length || s.main.primitives.some((p) => p.address)));
  const nodesWith = ({ places }: ResourceView, mark: string) =>
    [...places.keys()].filter((n) => places.get(n) === mark);
</script>

{#snippet nodes(resource: ResourceView)}
  {@const { kind, on, places, backends } = resource}
  {#if on.length}
    {list(on)}{#if kind === 'promotable'}<span class="soft">&nbsp;(primary)</span>{/if}
  {:else if !places.size}<span class="soft">–</span>{/if}
  {#each Object.entries(otherPlaces) as [place, words]}
    {@const nodes = list(nodesWith(resource, place))}
    {#if nodes}<span class="line" class:other={on.length}>{words} {nodes}</span>{/if}
  {/each}
  {#if backends.length}<span class="line other">
      balances {list(backends.map(backendText), 8)}
    </span>{/if}
{/snippet}

<table class:hasAddresses aria-label="Services">
  <thead>
    <tr>
      <th scope="col">Service</th>
      <th scope="col">State</th>
      <th scope="col">Runs on</th>
      {#if hasAddresses}<th scope="col" class="addresses">Virtual IP</th>{/if}
      <th scope="col">Fail counts</th>
    </tr>
  </thead>
  <tbody>
    {#each services as service (service.name)}
      {@const { name, mark, state, main } = service}
      {@const failures = service.resources.flatMap((resource) => resource.failures)}
      <tr class:picked={route.params.about === `service:${name}`}>
        <th scope="row"><Name kind="service" {name} /><small class="clip">{service.madeOf}</small></th>
        <td>
          <Mark is={mark} />
          <b class={mark}>{state}</b><small>{main.remarks.join(', ')}</small>
        </td>
        <td> {@render nodes(main)}</td>
        {#if hasAddresses}
          <td class="addresses">
            {#each main.primitives as { address }}{#if address}<b class="line">{address}</b>{/if}{/each}
            {#each service.addresses as ip (ip.id)}
              <div>
                <Name kind="address" name={ip.id} label={ip.address} />
                {#if ip.on.length}on{/if}
                {@render nodes(ip)}
                <small>{ip.remarks.join(', ')}</small>
              </div>
            {/each}
          </td>
        {/if}
        <td class="failures" class:none={!failures.length}>
          {#each failures.slice(0, MOST_FAILURES) as { resource, node, operation, count, bars }}
            <span class="line">
              <b class="warn">{count ?? 'failed'}</b> on {node}
              <small>{resource}: {operation} failed{bars ? '; blocked on this node' : ''}</small>
            </span>
          {:else}
            <span class="soft">0</span>
          {/each}
          {#if failures.length > MOST_FAILURES}<small>and {failures.length - MOST_FAILURES} more</small>{/if}
        </td>
      </tr>
    {/each}
  </tbody>
</table>

<style>
  table {
    table-layout: fixed;
  }
  thead th:nth-child(2) {
    width: 18%;
  }
  thead th:last-child {
    width: 32%;
  }
  .hasAddresses thead th:last-child {
    width: 18%;
  }
  th.addresses {
    width: 26%;
  }
  .line {
    display: block;
  }
  .other {
    color: var(--soft);
    font-size: 12px;
    line-height: 16px;
  }
  .picked {
    background: var(--picked);
  }
  /* The addresses and fail counts move to lines of their own. */
  @container (width < 600px) {
    tr {
      display: grid;
      grid-template-columns: repeat(3, minmax(0, 1fr));
      gap: 4px 8px;
      padding: 8px 0;
      border-bottom: 1px solid var(--line);
    }
    tr > *,
    thead th:nth-child(2) {
      width: auto;
      padding: 0;
      border: 0;
    }
    .addresses,
    .failures {
      grid-column: 1 / -1;
    }
    .failures > .line::before {
      content: 'Fail count ';
    }
    thead th:last-child,
    th.addresses,
    .none {
      display: none;
    }
  }
</style>
