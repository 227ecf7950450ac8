<script>
  import { useCluster } from '../lib/cluster.svelte.ts';
  import { distance, list, moment } from '../lib/format.js';
  import { shown } from '../lib/labels.ts';
  import { live } from '../lib/live.svelte.js';
  import { placeOf } from '../lib/services.ts';
  import { lasting } from '../lib/words.js';
  import Order from '../orders/Order.svelte';
  import Forecast from '../parts/Forecast.svelte';
  import Mark from '../parts/Mark.svelte';
  import Name from '../parts/Name.svelte';
  import Some from '../parts/Some.svelte';
  import NodeOrders from './NodeOrders.svelte';

  const cluster = useCluster();

  /** @param {import('../lib/api.ts').Effect} effect */
  function fate(effect) {
    if (effect.unfit) return 'would be left to an unfit node';
    return effect.outcome === 'stops' ? 'would stop' : 'would not be recovered';
  }

  function mayReboot(node) {
    const scenario = cluster.scenario(`node:${node.name}`);
    const runs = cluster.services.filter((s) => placeOf(s, node.name)).map((s) => s.name);
    const stuck = scenario?.effects?.filter(lasting) ?? [];
    if (node.state !== 'online') return ['off', `It is ${shown(node).text}.`, node.reason];
    if (!scenario || cluster.readiness.behind) return ['off', 'Not known now.'];
    if (!scenario.quorate) return ['warn', 'No: quorum needs its vote.', scenario.then];
    if (stuck.length) return ['warn', `Not yet: ${list(stuck.map((e) => e.service))} ${fate(stuck[0])}.`, stuck[0].why];
    if (runs.length) return ['next', 'Put it in standby first.', `It runs ${list(runs)}.`];
    return ['ok', 'Yes: it runs no service.', scenario.then];
  }

  const ends = { ban: 'clear', standby: 'online', maintenance: 'maintenance-off' };
  const words = (h) =>
    h.kind === 'ban'
      ? `${h.resource} is banned from ${h.node}`
      : `${h.resource ?? h.node ?? 'The cluster'} is in ${h.kind}`;
  const holds = $derived([
    ...(live.status.holds ?? []).map((h) => ({ ...h, text: words(h), end: ends[h.kind] })),
    ...(live.status.moved ?? []).map((m) => ({ ...m, text: `${m.resource} is kept on ${m.node}`, end: 'clear' })),
    ...cluster.resources
      .filter((r) => /stopped/i.test(r.target))
      .map((r) => ({ resource: r.id, text: `${r.id} is kept stopped`, end: 'start' })),
  ]);
</script>

<div class="bar">
  <div class="grow">
    <h1>Maintenance</h1>
    <p class="soft">Standby moves services to other nodes. Maintenance leaves them running, unmonitored.</p>
  </div>
  {#if holds.every((h) => h.node || h.resource)}<Order do="maintenance" />{/if}
  <Order do={live.status.stop ? 'cluster-start' : 'cluster-stop'} />
</div>
<Forecast>
  <h2>May I reboot this node?</h2>
  <ul class="nodes">
    {#each live.status.nodes as node (node.name)}
      {@const [mark, answer, why] = mayReboot(node)}
      <li>
        <p class="bar">
          <span class="grow"><Name kind="node" name={node.name} /></span><span class="soft">
            {shown(node).text}
          </span>
        </p>
        <p class="grow"><Mark is={mark} /> {answer}<small>{why}</small></p>
        <p class="bar"><NodeOrders {node} /></p>
      </li>
    {/each}
  </ul>
</Forecast>
<section>
  <h2>Active overrides</h2>
  <Some items={holds} none="No standby, maintenance, ban, move or stop is in force.">
    {#snippet children(holds)}
      <ul class="rows">
        {#each holds as { text, until, end, node, resource }}
          <li>
            <span class="grow">
              {text}<small>
                {until ? `for another ${distance(until)}, until ${moment(until)}` : 'until an administrator ends it'}
              </small>
            </span>
            <Order do={end} {node} {resource} label="End" />
          </li>
        {/each}
      </ul>
    {/snippet}
  </Some>
</section>

<style>
  .nodes {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(280px, 1fr));
    gap: 16px;
    margin-bottom: 12px;
  }
  .nodes li {
    display: flex;
    flex-direction: column;
    gap: 12px;
    padding: 16px;
    border: 1px solid var(--line);
    border-radius: 10px;
  }
</style>
