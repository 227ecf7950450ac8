<!-- The present state. Only Outlook holds a forecast. -->
<script lang="ts">
  import { useCluster } from '../lib/cluster.svelte.ts';
  import { live } from '../lib/live.svelte.js';
  import { href } from '../lib/route.svelte.js';
  import type { ServiceView } from '../lib/services.ts';
  import Checks from '../parts/Checks.svelte';
  import Copies from '../parts/Copies.svelte';
  import Events from '../parts/Events.svelte';
  import Some from '../parts/Some.svelte';
  import Facts from './Facts.svelte';
  import Health from './Health.svelte';
  import { lately } from './lately.ts';
  import Nodes from './Nodes.svelte';
  import Outlook from './Outlook.svelte';
  import Reboot from './Reboot.svelte';
  import Remarks from './Remarks.svelte';
  import Services from './Services.svelte';

  const cluster = useCluster();
  const checked = $derived(cluster.shown.filter((s) => s.main.checks.some((check) => check.results)));
  const none = $derived(
    cluster.services.length
      ? 'No service matches the search.'
      : 'No service is configured. An admin can add one under Changes, or with ha apply.',
  );
</script>

<Health />
<Facts />
<div class="parts">
  <div>
    {#if live.status.reboot}<Reboot reboot={live.status.reboot} />{/if}
    <section>
      <h2>Services</h2>
      <Some items={cluster.shown} first={20} {none}>
        {#snippet children(services: ServiceView[])}<Services {services} />{/snippet}
      </Some>
    </section>
    {#each cluster.shown.flatMap((service) => service.volumes) as volume (volume.id)}
      <section>
        <h2>Volume {volume.id}</h2>
        <Copies {volume} />
      </section>
    {/each}
    {#if checked.length}
      <section>
        <h2>Health checks</h2>
        <Some items={checked} first={3}>
          {#snippet children(services: ServiceView[])}
            {#each services as service (service.name)}<Checks {service} />{/each}
          {/snippet}
        </Some>
      </section>
    {/if}
    <section>
      <h2>Nodes</h2>
      <Nodes />
    </section>
    <Outlook />
    <Remarks />
  </div>
  <section>
    <header class="bar">
      <h2 class="grow">Recent events</h2>
      <a href={href({}, 'time')}>All events</a>
    </header>
    <Events events={lately(live.events, live.status)} />
  </section>
</div>

<style>
  @container (width > 1200px) {
    .parts {
      display: grid;
      grid-template-columns: 1fr 360px;
      gap: 48px;
    }
  }
</style>
