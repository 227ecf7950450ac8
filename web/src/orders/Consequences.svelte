<script>
  import { useCluster } from '../lib/cluster.svelte.ts';
  import { count, list } from '../lib/format.js';
  import Diff from '../parts/Diff.svelte';
  import Effects from '../parts/Effects.svelte';
  import Mark from '../parts/Mark.svelte';
  import Some from '../parts/Some.svelte';

  let { plan } = $props();

  const cluster = useCluster();

  // Effects say nothing of what does not serve now, or is removed.
  const untold = $derived.by(() => {
    const affected = new Set(plan.effects.map((effect) => effect.service));
    const told = new Set([...affected].flatMap((name) => cluster.service(name)?.ids ?? []));
    const moves = plan.moves?.filter((move) => !told.has(move.instance.split(':')[0])) ?? [];
    return moves.sort((a, b) => (b.what === 'stop') - (a.what === 'stop'));
  });

  const reasons = $derived(Object.entries(plan.result?.why_down ?? {}));

  const where = (move) =>
    move.what === 'move' ? `from ${list(move.from)} to ${move.to}` : `on ${move.to ?? list(move.from)}`;
</script>

{#snippet steps(moves)}
  <ul class="rows">
    {#each moves as move}<li>
        <Mark is={move.what === 'stop' ? 'warn' : 'dot'} /><span class="grow">
          {move.what} <b>{move.instance}</b>
          {where(move)}<small>{move.reason?.replace(`on ${move.to}: `, '')}</small>
        </span>
      </li>{/each}
  </ul>
{/snippet}

{#snippet warnings(items)}
  <ul class="rows">
    {#each items as item}
      <li>
        <Mark is={item.level === 'failing' ? 'bad' : 'warn'} /><span class="grow">
          {item.text ?? item.summary}<small>{item.detail ?? item.hint}</small>
        </span>
      </li>
    {/each}
  </ul>
{/snippet}

<section>
  <h3>Effects and expected downtime</h3>
  {#if plan.fences}<p class="note bad">This fences {list(plan.fences)}.</p>{/if}
  {#if plan.result?.interrupts}<p class="note bad">This takes {list(plan.result.interrupts)} down.</p>{/if}
  {#each reasons as [service, why]}<p class="note bad">{service} would be down: {why}.</p>{/each}
  {#if plan.result?.down && !reasons.length}<p class="note bad">No node would run {list(plan.result.down)}.</p>{/if}
  {#if plan.result?.gap}<p class="note bad">{plan.result.gap}, so the standby causes an outage.</p>{/if}
  {#if plan.result?.problem}<p class="note warn">{plan.result.problem}</p>{/if}
  <Effects effects={plan.effects} none={plan.moves ? '' : 'Nothing starts, stops or moves.'} />
  <Some items={untold} first={6} children={steps} />
  {#if plan.moves?.length > untold.length}
    <details>
      <summary class="soft">{count(plan.moves.length, 'step')}, with reasons</summary><Some
        items={plan.moves}
        children={steps}
      />
    </details>
  {/if}
</section>
<section>
  <h3>Afterwards</h3>
  {#if plan.drill}
    <Effects effects={plan.afterwards} none="It stays on its new node." />
  {:else if plan.risks}
    <Some items={plan.risks} first={3} children={warnings} />
  {:else if plan.result?.interrupts}
    <p><Mark is="ok" /> No new risks for the other services.</p>
  {:else}
    <p><Mark is="ok" /> No new risks.</p>
  {/if}
</section>

{#if plan.warnings}
  <section>
    <h3>Notes</h3>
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
