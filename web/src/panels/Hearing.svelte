<!-- How some nodes are heard on some links, by the word of each other node. -->
<script>
  import { list } from '../lib/format.js';
  import { Query } from '../lib/query.svelte.js';
  import Answer from '../parts/Answer.svelte';
  import Mark from '../parts/Mark.svelte';

  let { nodes, links } = $props();
  const hosts = new Query(() => '/v1/hosts', { every: 3000 });

  function hearing(views, node, link) {
    const satellite = views.find((v) => v.node === node)?.only_voters;
    const all = views
      .filter((v) => v.node !== node && !v.error && !(satellite && v.only_voters))
      .map((v) => ({ by: v.node, ...v.hears?.[node]?.find((l) => l.link === link - 1) }));
    const names = (up) => list(all.filter((l) => Boolean(l.up) === up).map((l) => l.by));
    return {
      heard: names(true),
      deaf: names(false),
      loss: Math.round(100 * Math.max(0, ...all.filter((l) => l.up).map((l) => l.loss))),
    };
  }
</script>

<section>
  <h2>Heartbeats</h2>
  <Answer to={hosts}>
    {#snippet children(views)}
      <ul class="rows">
        {#each nodes as node}
          {#each links as link}
            {@const { heard, deaf, loss } = hearing(views, node, link)}
            <li>
              <Mark is={deaf ? 'warn' : heard ? 'ok' : 'off'} />
              <span class="grow">
                <b>{nodes.length > 1 ? node : `link ${link}`}</b> reachable from {heard || 'no node'}{heard && deaf
                  ? `, not from ${deaf}`
                  : ''}
                <small>{views.find((v) => v.node === node)?.addresses?.[link - 1]}</small>
              </span>
              {#if heard}<span class="figure soft">{loss} % lost</span>{/if}
            </li>
          {/each}
        {/each}
      </ul>
    {/snippet}
  </Answer>
</section>
