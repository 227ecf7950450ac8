<script>
  import { moment, span } from '../lib/format.js';
  import Mark from '../parts/Mark.svelte';
  import Some from '../parts/Some.svelte';

  let { outages, from } = $props();
</script>

<section>
  <header class="bar">
    <h2 class="grow">Outages</h2>
    <small><Mark is="bad" /> by a failure</small><small><Mark is="off" /> planned</small>
  </header>
  {#if outages.length > 1}
    {#await import('./Plot.svelte') then { default: Plot }}<Plot {outages} {from} />{:catch}<p class="soft">
        The node that draws the plot does not respond.
      </p>{/await}
  {/if}
  <Some items={outages.toReversed()} first={6} none="No service was down in this period.">
    {#snippet children(outages)}
      <ol class="rows">
        {#each outages as outage}
          <li>
            <time>{moment(outage.began)}</time>
            <Mark is={outage.planned ? 'off' : 'bad'} label={outage.planned ? 'planned' : 'by a failure'} />
            <span class="grow"><b>{outage.service}</b>: <span class="soft">{outage.why}</span></span>
            <b class="figure">{outage.length ?? span(outage.took)}{outage.open ? ' so far' : ''}</b>
          </li>
        {/each}
      </ol>
    {/snippet}
  </Some>
</section>
