<script>
  import { useCluster } from '../lib/cluster.svelte.ts';
  import { distance, list } from '../lib/format.js';
  import { shown } from '../lib/labels.ts';
  import { live } from '../lib/live.svelte.js';
  import { placeOf } from '../lib/services.ts';
  import Events from '../parts/Events.svelte';
  import Mark from '../parts/Mark.svelte';
  import FenceOrders from '../safety/FenceOrders.svelte';
  import FencePath from '../safety/FencePath.svelte';
  import NodeOrders from '../safety/NodeOrders.svelte';
  import Hearing from './Hearing.svelte';
  import Without from './Without.svelte';

  let { node } = $props();
  const cluster = useCluster();
  const { mark, text } = $derived(shown(node));
  // The daemon sends Go's zero time if it does not know.
  const lasting = $derived(Date.parse(node.since) > 0 ? ` for ${distance(node.since)}` : '');
  const unknown = $derived(cluster.services.filter((s) => placeOf(s, node.name) === 'unknown').map((s) => s.name));
</script>

<p>
  <Mark is={mark} />
  {text}{node.state !== 'online' && node.reason ? `: ${node.reason}` : ''}
  <small>
    {node.state === 'online' ? 'online' : text}{lasting}, {node.voter ? 'voter' : 'no voter'}, version {node.version}
  </small>
</p>
<section class="bar"><NodeOrders {node} /><FenceOrders {node} /></section>
{#if node.state === 'online'}
  <Without fault="node:{node.name}" />
{:else if unknown.length}
  <section>
    <h2>What it may still run</h2>
    <p>{list(unknown, 12)}</p>
    <small>It counts as their owner until it is known to be off.</small>
  </section>
{/if}
{#if !node.witness}<section>
    <h2>Can it be fenced?</h2>
    <FencePath path={cluster.fencePath(node.name)} />
  </section>{/if}
<Hearing nodes={[node.name]} links={cluster.links.slice(0, node.addresses?.length)} />
<section>
  <h2>Recent events</h2>
  <Events events={live.events.filter((e) => e.node === node.name)} first={4} />
</section>
