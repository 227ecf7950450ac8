<!-- Rows are services, columns are what may fail. The mark says what is; the figure, for how long it would be away. -->
<script>
  import { useCluster } from '../lib/cluster.svelte.js';
  import { list } from '../lib/format.js';
  import { live } from '../lib/live.svelte.js';
  import { route } from '../lib/route.svelte.js';
  import { nodeState } from '../lib/words.js';
  import Mark from '../parts/Mark.svelte';
  import Name from '../parts/Name.svelte';
  import Cell from './Cell.svelte';

  let { services } = $props();
  const cluster = useCluster();
  const nodes = $derived(live.status.nodes);
  const picked = (about) => route.params.about === about;

  const rows = $derived(
    services.map((service) => ({
      service,
      cells: [
        ...nodes.map(({ name }) => ({
          effect: cluster.effect(`node:${name}`, service),
          place: service.places.get(name),
          next: service.ready?.next === name,
          ofNode: true,
        })),
        {
          effect: cluster.worst(
            service.primitives.map((p) => `process:${p.id}`),
            service,
          ),
        },
        ...cluster.links.map((link) => ({ effect: cluster.effect(`network:${link}`, service), ofNetwork: true })),
      ],
    })),
  );
  const longest = $derived(Math.max(...rows.flatMap((row) => row.cells.map((cell) => cell.effect?.outage ?? 0))));
</script>

<table>
  <colgroup><col class="names" /></colgroup>
  <colgroup>
    {#each nodes as node}<col class:picked={picked(`node:${node.name}`)} />{/each}
  </colgroup>
  <colgroup class="others">
    <col />{#each cluster.links as link}<col class:picked={picked(`network:${link}`)} />{/each}
  </colgroup>
  <thead>
    <tr>
      <th rowspan="2" scope="col">Service</th>
      <th colspan={nodes.length} scope="colgroup">Outage if this node fails</th>
      <th colspan={cluster.links.length + 1} scope="colgroup">Outage if this fails</th>
    </tr>
    <tr class="faults">
      {#each nodes as node}
        {@const { mark, text } = nodeState(node)}
        <th scope="col">
          <Name kind="node" name={node.name} /><small>
            {#if mark !== 'ok'}<Mark is={mark} size={9} />{/if}
            {text}
          </small>
        </th>
      {/each}
      <th scope="col"><b>process</b><small>its own</small></th>
      {#each cluster.links as link}
        {@const deaf = list(cluster.deafOn(link), 2)}
        <th scope="col">
          <Name kind="network" name={link} /><small class:warn={deaf}>{deaf ? `not at ${deaf}` : 'as a whole'}</small>
        </th>
      {/each}
    </tr>
  </thead>
  <tbody>
    {#each rows as { service, cells } (service.id)}
      <tr class:picked={picked(`service:${service.id}`)}>
        <th scope="row">
          <Name kind="service" name={service.id} />
          {#if service.odd}<small class={service.mark}>
              <Mark is={service.mark} size={9} />
              {service.text}
            </small>{:else}<small class="clip">{service.madeOf}</small>{/if}
        </th>
        {#each cells as cell}<Cell {...cell} {longest} />{/each}
      </tr>
    {/each}
  </tbody>
</table>

<style>
  table {
    table-layout: fixed;
  }
  .names {
    width: 21%;
  }
  .others {
    border-left: 1px solid var(--line);
  }
  .others col {
    width: 11%;
  }
  th[scope='colgroup'] {
    padding-bottom: 0;
    border: 0;
  }
  .faults th {
    padding: 4px 0 8px 12px;
    vertical-align: top;
  }
  b {
    color: var(--ink);
    font-size: 14px;
  }
  .picked {
    background: var(--picked);
  }
</style>
