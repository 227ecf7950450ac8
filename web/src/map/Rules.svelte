<script>
  import { live } from '../lib/live.svelte.js';
  import { Query } from '../lib/query.svelte.js';
  import { found } from '../lib/route.svelte.js';
  import Some from '../parts/Some.svelte';
  import { rulesOf } from './rules.js';

  const MOST_ARROWS = 40;
  const running = new Query(() => '/v1/config', { on: () => live.status.revision, every: 600_000 });
  const rules = $derived(rulesOf(running.data?.config ?? {}).filter((rule) => found(rule.id, rule.text)));
  const arrows = $derived(rules.flatMap((rule) => rule.arrows).length);
</script>

{#if rules.length}
  <div class="columns">
    <section>
      <h2>Rules</h2>
      <Some items={rules}>
        {#snippet children(rules)}
          <ul class="rows">
            {#each rules as rule}<li><span class="grow">{rule.text}<small>{rule.id}</small></span></li>{/each}
          </ul>
        {/snippet}
      </Some>
    </section>
    {#if arrows}
      <section>
        <h2>What depends on what</h2>
        {#if arrows > MOST_ARROWS}
          <p class="soft">There are too many rules to draw. Search for a service to see its rules.</p>
        {:else}
          {#await import('./Graph.svelte') then { default: Graph }}<Graph {rules} />{:catch}<p class="soft">
              The node that draws the diagram does not respond.
            </p>{/await}
        {/if}
      </section>
    {/if}
  </div>
{/if}
