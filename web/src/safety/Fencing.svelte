<script>
  import { useCluster } from '../lib/cluster.svelte.ts';
  import { list } from '../lib/format.js';
  import { live } from '../lib/live.svelte.js';
  import Events from '../parts/Events.svelte';
  import Mark from '../parts/Mark.svelte';
  import Name from '../parts/Name.svelte';
  import FenceOrders from './FenceOrders.svelte';
  import FencePath from './FencePath.svelte';

  const cluster = useCluster();
</script>

<section>
  <h2>Can each node be fenced?</h2>
  <ul class="rows">
    {#each live.status.nodes.filter((n) => !n.witness) as node (node.name)}
      <li>
        <span class="name"><Name kind="node" name={node.name} /></span><FencePath
          path={cluster.fencePath(node.name)}
        /><FenceOrders {node} />
      </li>
    {/each}
  </ul>
</section>
<section>
  <h2>Fence devices</h2>
  <ul class="rows">
    {#each live.status.devices as device (device.id)}
      <li>
        <span class="name"><Name kind="device" name={device.id} /></span>
        <span class="grow">
          <Mark is={{ works: 'ok', unknown: 'off' }[device.state] ?? 'warn'} />
          {device.state}{device.error ? `: ${device.error}` : ''}
          <small>{device.agent}, for {list(device.fences ?? device.may_fence) || 'no node'}</small>
        </span>
      </li>
    {:else}
      <li class="soft">There is none.</li>
    {/each}
  </ul>
</section>
<section>
  <h2>Recent fencing actions</h2>
  <Events events={live.events.filter((e) => e.kind === 'fencing')} first={6} none="None in the event log." />
</section>

<style>
  .name {
    flex: none;
    width: 20%;
  }
</style>
