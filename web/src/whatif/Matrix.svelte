<!-- Rows are services, columns are failures, and each cell is the expected downtime. -->
<script>
  import { useCluster } from '../lib/cluster.svelte.ts';
  import { live } from '../lib/live.svelte.js';
  import { route } from '../lib/route.svelte.js';
  import Name from '../parts/Name.svelte';
  import Cell from './Cell.svelte';

  let { services } = $props();
  const cluster = useCluster();
  const nodes = $derived(live.status.nodes);
  const picked = (about) => route.params.about === about;
  const crashesOf = (service) => service.resources.flatMap((r) => r.primitives).map((p) => `process:${p.id}`);

  const rows = $derived(
    services.map((service) => ({
      service,
      cells: [
        ...nodes.map(({ name }) => ({ effect: cluster.effect(`node:${name}`, service) })),
        {
          effect: cluster.worst(crashesOf(service), service),
        },
        ...cluster.links.map((link) => ({ effect: cluster.effect(`network:${link}`, service), ofNetwork: true })),
      ],
    })),
  );
</script>

<table aria-label="Expected downtime">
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
      <th colspan={nodes.length} scope="colgroup">If this node fails</th>
      <th colspan={cluster.links.length + 1} scope="colgroup">If this fails</th>
    </tr>
    <tr class="faults">
      {#each nodes as node}<th scope="col"><Name kind="node" name={node.name} /></th>{/each}
      <th scope="col"><b>its process</b></th>
      {#each cluster.links as link}<th scope="col"><Name kind="network" name={link} /></th>{/each}
    </tr>
  </thead>
  <tbody>
    {#each rows as { service, cells } (service.name)}
      <tr class:picked={picked(`service:${service.name}`)}>
        <th scope="row">
          <Name kind="service" name={service.name} />
          <small class="clip">now {service.text}</small>
        </th>
        {#each cells as cell}<Cell {...cell} />{/each}
      </tr>
    {/each}
  </tbody>
</table>

<style>
  table {
    table-layout: fixed;
  }
  .names {
    width: 17%;
  }
  .others {
    border-left: 1px solid var(--line);
  }
  .others col {
    width: 13%;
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
