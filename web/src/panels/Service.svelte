<script>
  import { useCluster } from '../lib/cluster.svelte.ts';
  import { live } from '../lib/live.svelte.js';
  import { lasting, outage, outcome } from '../lib/words.js';
  import Events from '../parts/Events.svelte';
  import Forecast from '../parts/Forecast.svelte';
  import Mark from '../parts/Mark.svelte';
  import Name from '../parts/Name.svelte';
  import Some from '../parts/Some.svelte';
  import Availability from './Availability.svelte';
  import Failures from './Failures.svelte';
  import Reasons from './Reasons.svelte';
  import Replication from './Replication.svelte';
  import ServiceOrders from './ServiceOrders.svelte';
  import Traffic from './Traffic.svelte';
  import Verification from './Verification.svelte';

  let { service } = $props();
  const cluster = useCluster();
  const threats = $derived(
    cluster.report?.singles?.flatMap(({ text, effects = [] }) =>
      effects.filter((e) => e.service === service.id).map((effect) => ({ text, effect })),
    ),
  );
</script>

<p><Mark is={service.mark} /> {service.text}<small>{service.kind}: {service.madeOf}</small></p>
{#if service.serves}<p>{service.address ?? 'It'} serves <Name kind="service" name={service.serves} /></p>{/if}
{#each cluster.services.filter((s) => s.serves === service.id) as ip (ip.id)}
  <p><Mark is={ip.mark} /> <Name kind="service" name={ip.id} label={ip.address} /> {ip.text}</p>
{/each}
{#if service.unserved}<p class="bad">Its clients are not served: {service.unserved}.</p>{/if}
<ServiceOrders {service} />
<Traffic {service} />
{#if service.database}<Replication database={service.database} />{/if}
<Failures resource={service.id} failures={service.failures} />
<Verification id={service.id} />
<Reasons {service} />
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
  <Events events={live.events.filter((e) => service.names.includes(e.resource?.split(':')[0]))} first={4} />
</section>
