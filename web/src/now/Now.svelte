<script>
  import { useCluster } from '../lib/cluster.svelte.js';
  import { live } from '../lib/live.svelte.js';
  import { href } from '../lib/route.svelte.js';
  import Events from '../parts/Events.svelte';
  import Mark from '../parts/Mark.svelte';
  import Some from '../parts/Some.svelte';
  import Facts from './Facts.svelte';
  import { lately } from './lately.js';
  import Matrix from './Matrix.svelte';
  import ServiceList from './ServiceList.svelte';
  import Verdict from './Verdict.svelte';

  const cluster = useCluster();
  let width = $state(0);
  const fits = $derived(width >= 290 + 110 * live.status.nodes.length + 70 * cluster.links.length);
  const none = $derived(
    cluster.services.length
      ? 'No service has such a name.'
      : 'There is no service yet. An admin adds one under Changes, or with ha apply.',
  );

  function hint({ error, data, behind }) {
    if (error || data?.unknown) return `There is no forecast now: ${error || data.unknown}.`;
    if (behind) return 'The figures are of a moment ago, and are being worked out again…';
    return 'Choose a service: why is it there? A node or a link: what stops without it?';
  }
</script>

<Verdict />
<Facts />
<div class="parts">
  <section bind:clientWidth={width}>
    <header>
      <h2>What runs where, and what may fail</h2>
      <p class="soft">{hint(cluster.readiness)}</p>
    </header>
    <Some items={cluster.shown} first={20} {none}>
      {#snippet children(services)}
        {#if fits}<Matrix {services} />{:else}<ServiceList {services} />{/if}
      {/snippet}
    </Some>
    {#if cluster.shown.length}
      <p class="bar soft legend">
        {#if fits}
          <span><Mark is="ok" /> runs here</span>
          <span><Mark is="copy" /> copy, not promoted</span>
          <span><Mark is="next" /> would go here</span>
        {/if}
        <span>≈ a stage was never measured</span>
        <a href={href({}, 'safety')}>Two failures at once</a>
      </p>
    {/if}
  </section>
  <section>
    <header class="bar">
      <h2 class="grow">Lately</h2>
      <a href={href({}, 'time')}>All events</a>
    </header>
    <Events events={lately(live.events)} />
  </section>
</div>

<style>
  .legend {
    gap: 4px 20px;
    font-size: 12px;
  }
  @container (width > 1200px) {
    .parts {
      display: grid;
      grid-template-columns: 1fr 360px;
      gap: 48px;
    }
  }
</style>
