<!-- What would happen if something failed now. -->
<script lang="ts">
  import type { Report } from '../lib/api.ts';
  import { useCluster } from '../lib/cluster.svelte.ts';
  import { count, list } from '../lib/format.js';
  import { live } from '../lib/live.svelte.js';
  import type { ServiceView } from '../lib/services.ts';
  import Forecast from '../parts/Forecast.svelte';
  import Some from '../parts/Some.svelte';
  import Tiles, { type Tile } from '../parts/Tiles.svelte';
  import Matrix from './Matrix.svelte';
  import Pairs from './Pairs.svelte';
  import ServiceList from './ServiceList.svelte';
  import Spare from './Spare.svelte';

  const cluster = useCluster();
  const { readiness } = cluster;
  let width = $state(0);
  const fits = $derived(width >= 290 + 110 * live.status.nodes.length + 70 * cluster.links.length);
  const missing = $derived(readiness.error || readiness.data?.unknown);

  function margins({ quorum, fencing = [] }: Report): Tile[] {
    const broken = fencing.filter((path) => !path.works).map((path) => path.node);
    const proven = fencing.filter((path) => path.proven).length;
    const needless = cluster.unfenced && !fencing.length;
    return [
      {
        name: 'Quorum',
        screen: 'safety',
        value: `${quorum.present} of ${count(quorum.voters, 'vote')}`,
        note: quorum.text,
      },
      {
        name: 'Can be fenced',
        screen: 'safety',
        value: needless ? 'not needed' : `${fencing.length - broken.length} of ${count(fencing.length, 'node')}`,
        note: needless
          ? cluster.unfenced
          : broken.length
            ? `not ${list(broken)}`
            : `${proven || 'none'} tested by a real fencing`,
      },
    ];
  }
</script>

<Forecast>
  <h1>What if something fails?</h1>
  <p class="soft" aria-busy={!readiness.data && !missing}>
    {#if missing}No forecast is available: {missing}.
    {:else if !readiness.data || readiness.behind}The forecast is being updated…
    {:else}None of this has happened. These are estimates, based on the present state.{/if}
  </p>
  {#if cluster.report}
    <Tiles tiles={margins(cluster.report)} />
    <section bind:clientWidth={width}>
      <h2>Downtime after one failure</h2>
      <Some items={cluster.shown} first={20} none="No service to show.">
        {#snippet children(services: ServiceView[])}
          {#if fits}<Matrix {services} />{:else}<ServiceList {services} />{/if}
        {/snippet}
      </Some>
      <p><small>≈ marks an estimate with a stage that was never measured.</small></p>
    </section>
    <div class="columns"><Pairs /><Spare /></div>
  {/if}
</Forecast>
