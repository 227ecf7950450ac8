<!-- A node with what it runs. Each of a few services keeps its line on all nodes, so a move is a step sideways. -->
<script>
  import { useCluster } from '../lib/cluster.svelte.ts';
  import { count, list } from '../lib/format.js';
  import { shown } from '../lib/labels.ts';
  import { addressesOn, placeOf } from '../lib/services.ts';
  import { lasting, outage, placeWords } from '../lib/words.js';
  import Mark from '../parts/Mark.svelte';
  import Name from '../parts/Name.svelte';
  import Some from '../parts/Some.svelte';

  let { node, scenario } = $props();
  const cluster = useCluster();
  const lost = $derived(scenario?.lost?.includes(node.name));
  const condition = $derived(lost ? { mark: 'off', text: 'would be gone' } : shown(node));
  const effects = $derived(new Map(scenario?.effects?.map((e) => [e.service, e])));

  function look(service) {
    const place = placeOf(service, node.name);
    const effect = effects.get(service.name);
    const arrives = effect?.to?.includes(node.name) && effect.outcome !== 'fewer';
    if (arrives && !lasting(effect)) return { mark: 'next', text: `here after ${outage(effect)}` };
    if (!place) return {};
    if (lasting(effect)) return { mark: 'warn', text: outage(effect) };
    const movesAway = service.on.includes(node.name) && effect?.outcome === 'moves';
    if (lost || movesAway) return { mark: 'off', text: 'leaves' };
    const mark = { unhealthy: 'bad', backup: 'copy', unfit: 'warn' }[place] ?? place;
    if (place !== 'ok') return { mark, text: placeWords[place] };
    const held = list(addressesOn(service, node.name));
    if (held) return { mark, text: `holds ${held}` };
    return { mark, text: service.addresses.length ? 'running' : service.madeOf };
  }

  const slots = $derived(cluster.shown.map((service) => ({ id: service.name, ...look(service) })));
  const here = $derived(slots.filter((slot) => slot.mark));
  const arriving = $derived(here.filter((slot) => slot.mark === 'next').length);
</script>

{#snippet lines(slots)}
  <ul>
    {#each slots as { id, mark, text } (id)}
      <li aria-hidden={!mark}>
        {#if mark}<div class="service clip" data-mark={mark}>
            <Mark is={mark} />
            <Name kind="service" name={id} /><small class="clip">{text}</small>
          </div>{/if}
      </li>
    {/each}
  </ul>
{/snippet}

<div class="host" class:gone={lost || node.state !== 'online'}>
  <p>
    <span class="grow"><Mark is={condition.mark} /> <Name kind="node" name={node.name} /></span>
    <span class="soft">{condition.text}</span>
  </p>
  {#if slots.length <= 12}
    {@render lines(slots)}
  {:else}
    <small>{count(here.length, 'service')}{arriving ? `, of which ${arriving} would start here` : ''}</small>
    <div class="crowd" aria-hidden="true">
      {#each here.toSorted((a, b) => b.mark.localeCompare(a.mark)) as { id, mark } (id)}<i data-mark={mark} title={id}
        ></i>{/each}
    </div>
    <Some items={here} first={5} children={lines} />
  {/if}
</div>

<style>
  .host {
    padding: min(12px, 1.2cqw);
    border: 1px solid var(--control);
    border-radius: 10px;
  }
  .gone {
    border-style: dashed;
    background: repeating-linear-gradient(135deg, transparent 0 8px, var(--line) 8px 9px);
  }
  p {
    display: flex;
    padding: 2px 4px 10px;
  }
  li {
    height: 52px;
    padding-top: 4px;
  }
  .service {
    padding: 6px min(12px, 1.5cqw);
    border-radius: 6px;
    background: var(--tint, var(--shade));
    animation: arrive 0.6s;
  }
  .crowd {
    display: flex;
    flex-wrap: wrap;
    gap: min(3px, 0.3cqw);
    margin: 8px 0;
  }
  i {
    width: min(10px, 1.2cqw);
    aspect-ratio: 1;
    border-radius: 2px;
    background: var(--tone, var(--control));
  }
  [data-mark='ok'] {
    --tone: var(--ok);
  }
  [data-mark='next'] {
    --tone: var(--accent);
    --tint: var(--picked);
    box-shadow: inset 0 0 0 1px var(--accent);
  }
  [data-mark='warn'] {
    --tone: var(--warn);
    --tint: var(--warn-tint);
  }
  [data-mark='bad'],
  [data-mark='unknown'] {
    --tone: var(--bad);
    --tint: var(--bad-tint);
  }
  @keyframes arrive {
    from {
      background: var(--picked);
      scale: 0.94;
    }
  }
  @container (width < 700px) {
    p {
      flex-direction: column;
    }
    li {
      height: 72px;
    }
    .service small {
      white-space: normal;
    }
    .soft,
    .service :global(a) {
      font-size: 12px;
    }
  }
</style>
