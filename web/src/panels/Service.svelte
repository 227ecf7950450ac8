<script>
  import { useCluster } from '../lib/cluster.svelte.ts';
  import { live } from '../lib/live.svelte.js';
  import { lasting, outage, outcome } from '../lib/words.js';
  import Copies from '../parts/Copies.svelte';
  import Events from '../parts/Events.svelte';
  import Forecast from '../parts/Forecast.svelte';
  import Mark from '../parts/Mark.svelte';
  import Name from '../parts/Name.svelte';
  import Remedy from '../parts/Remedy.svelte';
  import Some from '../parts/Some.svelte';
  import Availability from './Availability.svelte';
  import Containers from './Containers.svelte';
  import Failures from './Failures.svelte';
  import Replication from './Replication.svelte';
  import ResourceOrders from './ResourceOrders.svelte';
  import Traffic from './Traffic.svelte';
  import Verification from './Verification.svelte';
  import Why from './Why.svelte';

  let { service } = $props();
  const cluster = useCluster();
  const main = $derived(service.main);
  const threats = $derived(
    cluster.report?.singles?.flatMap(({ text, effects = [] }) =>
      effects.filter((e) => e.service === service.name).map((effect) => ({ text, effect })),
    ),
  );
</script>

<p><Mark is={service.mark} /> {service.text}<small>{service.reason}</small></p>
{#if service.remedy}<Remedy {service} />{/if}
<ResourceOrders target={main} />
<section>
  <h2>Parts</h2>
  <ul class="rows">
    <li>
      <Mark is={main.mark} /><span class="grow">
        <b>{main.id}</b>
        {main.text}<small>{main.kind}: {main.madeOf}</small>
      </span>
    </li>
    {#each service.addresses as ip (ip.id)}
      <li>
        <Mark is={ip.mark} /><span class="grow">
          <Name kind="address" name={ip.id} />
          {ip.text}<small>{ip.address}</small>
        </span>
      </li>
    {/each}
    {#each service.storage as part (part.id)}
      <li>
        <Mark is={part.mark} /><span class="grow">
          <b>{part.id}</b>
          {part.text}<small>{part.kind}: {part.madeOf}</small>
        </span>
      </li>
    {/each}
  </ul>
</section>
<Containers primitives={main.primitives} />
{#each service.volumes as volume (volume.id)}
  <section>
    <h2>Volume {volume.id}</h2>
    <Copies {volume} />
  </section>
{/each}
<Traffic {service} />
{#if main.database}<Replication database={main.database} />{/if}
{#each service.resources as { id, failures } (id)}<Failures resource={id} {failures} />{/each}
<Verification name={service.name} />
<Why resource={main.id} />
<Availability {service} />
{#if threats?.length}
  <Forecast>
    <h2>What if something fails?</h2>
    <Some items={threats} first={5}>
      {#snippet children(threats)}
        <ul class="rows">
          {#each threats as { text, effect }}
            <li>
              <span class="grow">If {text}<small>{effect.why ?? outcome(effect)}</small></span><b
                class="figure"
                class:warn={lasting(effect)}
              >
                {outage(effect)}
              </b>
            </li>
          {/each}
        </ul>
      {/snippet}
    </Some>
  </Forecast>
{/if}
<section>
  <h2>Recent events</h2>
  <Events events={live.events.filter((e) => service.ids.includes(e.resource?.split(':')[0]))} first={4} />
</section>
