<script>
  import { useCluster } from '../lib/cluster.svelte.ts';
  import { live } from '../lib/live.svelte.js';
  import { Query } from '../lib/query.svelte.js';
  import { adjust, route } from '../lib/route.svelte.js';
  import { faultName, whatIf } from '../lib/words.js';
  import Answer from '../parts/Answer.svelte';
  import Effects from '../parts/Effects.svelte';
  import Forecast from '../parts/Forecast.svelte';
  import Mark from '../parts/Mark.svelte';
  import Name from '../parts/Name.svelte';
  import Some from '../parts/Some.svelte';
  import Rules from './Rules.svelte';
  import Wiring from './Wiring.svelte';

  const cluster = useCluster();
  const without = $derived(route.params.without?.split(',').filter(Boolean) ?? []);
  const choices = $derived(
    new Set([
      ...live.status.nodes.map((n) => `node:${n.name}`),
      ...cluster.links.map((link) => `network:${link}`),
      ...(live.status.devices ?? []).map((d) => `device:${d.id}`),
      ...without,
    ]),
  );
  const nowhere = $derived(cluster.shown.filter((s) => s.resources.every((resource) => !resource.places.size)));
  const scenario = new Query(() => without.length && whatIf(without));

  function toggle(fault) {
    adjust({ without: String(without.includes(fault) ? without.filter((f) => f !== fault) : [...without, fault]) });
  }
</script>

<h1>{scenario.data ? `If ${scenario.data.text}` : 'The cluster as it is'}</h1>
<div class="bar" role="group" aria-label="Show it without">
  <span class="soft">Show it without</span>
  {#each choices as fault (fault)}
    <button aria-pressed={without.includes(fault)} onclick={() => toggle(fault)}>{faultName(fault)}</button>
  {/each}
  <span class="soft">This only simulates.</span>
</div>
{#if without.length}
  <Forecast>
    <Wiring scenario={scenario.data} />
    <section aria-live="polite">
      <h2>What would happen</h2>
      <Answer to={scenario}>
        {#snippet children({ effects, then })}<p class="soft">{then}</p>
          <Effects {effects} />{/snippet}
      </Answer>
    </section>
  </Forecast>
{:else}
  <Wiring />
{/if}
{#if nowhere.length}
  <section>
    <h2>On no node</h2>
    <Some items={nowhere}>
      {#snippet children(services)}<ul class="bar">
          {#each services as { name, mark, text } (name)}<li class="note">
              <Mark is={mark} />
              <Name kind="service" {name} /><small>{text}</small>
            </li>{/each}
        </ul>{/snippet}
    </Some>
  </section>
{/if}
<Rules />

<style>
  .bar {
    margin: 12px 0 24px;
  }
  section {
    max-width: 720px;
  }
</style>
