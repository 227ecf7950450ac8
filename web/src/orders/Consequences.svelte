<script>
  import { count, list } from '../lib/format.js';
  import Diff from '../parts/Diff.svelte';
  import Effects from '../parts/Effects.svelte';
  import Mark from '../parts/Mark.svelte';
  import Some from '../parts/Some.svelte';

  let { plan } = $props();

  const where = (move) =>
    move.what === 'move' ? `from ${list(move.from)} to ${move.to}` : `on ${move.to ?? list(move.from)}`;
</script>

{#snippet warnings(items)}
  <ul class="rows">
    {#each items as item}
      <li>
        <Mark is="warn" /><span class="grow">{item.text ?? item.summary}<small>{item.detail ?? item.hint}</small></span>
      </li>
    {/each}
  </ul>
{/snippet}

<section>
  <h3>What happens, and the outage</h3>
  {#if plan.fences}<p class="note bad">This fences {list(plan.fences)}.</p>{/if}
  <Effects effects={plan.effects} none={plan.moves ? '' : 'Nothing starts, stops or moves.'} />
  {#if plan.moves}
    <details open={!plan.effects.length || plan.moves.some((move) => ['start', 'stop'].includes(move.what))}>
      <summary class="soft">{count(plan.moves.length, 'step')}</summary>
      <Some items={plan.moves}>
        {#snippet children(moves)}
          <ul class="rows">
            {#each moves as move}
              <li>
                <span class="grow">
                  {move.what} <b>{move.instance}</b>
                  {where(move)}<small>{move.reason?.replace(`on ${move.to}: `, '')}</small>
                </span>
              </li>
            {/each}
          </ul>
        {/snippet}
      </Some>
    </details>
  {/if}
</section>
<section>
  <h3>Afterwards</h3>
  {#if plan.drill}
    <Effects effects={plan.afterwards} none="It stays where the drill has taken it." />
  {:else if plan.risks}
    <Some items={plan.risks} first={3} children={warnings} />
  {:else}
    <p><Mark is="ok" /> No new risk for what runs then.</p>
  {/if}
</section>

{#if plan.warnings}
  <section>
    <h3>Worth knowing</h3>
    <Some items={plan.warnings} first={3} children={warnings} />
  </section>
{/if}
{#if plan.config}
  <section>
    <h3>What changes</h3>
    <Diff changes={plan.config} />
  </section>
{/if}

<style>
  section {
    margin-top: 20px;
  }
  summary {
    padding: 4px 0;
  }
</style>
