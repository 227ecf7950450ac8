<script>
  import { onMount } from 'svelte';
  import { SvelteMap } from 'svelte/reactivity';
  import { moment } from '../lib/format.js';
  import { live, probe, relayed, signOut } from '../lib/live.svelte.js';
  import { adjust } from '../lib/route.svelte.js';
  import Mark from '../parts/Mark.svelte';

  const ways = (node) => live.origins.filter((o) => o.node === node).map((o) => o.url);
  const reached = new SvelteMap();

  function check() {
    for (const { name } of live.status.nodes) {
      const note = (answers) => () => reached.set(name, answers);
      Promise.any(ways(name).map((url) => probe(url))).then(note(true), note(false));
    }
  }

  onMount(() => {
    check();
    const timer = setInterval(check, 6000);
    return () => clearInterval(timer);
  });

  function leave() {
    signOut();
    adjust({ about: '' });
  }
</script>

<svelte:window onfocus={check} />

<p>{live.caller?.name} is {live.caller?.role} until {moment(live.caller?.expires)}.</p>
<section><button onclick={leave}>Sign out</button></section>
<section>
  <h2>Nodes that this browser can switch to</h2>
  <ul class="rows">
    {#each live.status.nodes as { name }}
      <li>
        {#if !reached.has(name)}
          <Mark is="busy" /><span><b>{name}</b> is being contacted…</span>
        {:else if reached.get(name)}
          <Mark is="ok" /><span><b>{name}</b> answers</span>
        {:else}
          <Mark is="warn" />
          <span class="grow">
            <b>{name}</b> is unreachable{#each relayed ? [] : ways(name) as url}<a
                class="way"
                href={url}
                target="_blank"
                rel="noreferrer"
              >
                {url}
              </a>{/each}
          </span>
        {/if}
      </li>
    {/each}
  </ul>
  {#if !relayed}
    <p class="soft">
      A browser talks to a node only if it trusts its certificate. Open the node's address once, accept the certificate,
      and come back to this tab.
    </p>
  {/if}
</section>
<section>
  <small>
    Times are in {Intl.DateTimeFormat().resolvedOptions().timeZone}.
    <a href="licences.txt">Licences of the web UI's libraries</a>
  </small>
</section>

<style>
  .way {
    display: block;
    padding: 2px 0;
  }
</style>
