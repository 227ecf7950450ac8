<script>
  import { moment } from '../lib/format.js';
  import { live, probe, relayed, signOut } from '../lib/live.svelte.js';
  import { adjust } from '../lib/route.svelte.js';
  import Mark from '../parts/Mark.svelte';

  const ways = (node) => live.origins.filter((o) => o.node === node).map((o) => o.url);
  const check = () =>
    live.status.nodes.map(({ name }) => ({ name, reached: Promise.any(ways(name).map((url) => probe(url))) }));
  let nodes = $state.raw(check());

  function leave() {
    signOut();
    adjust({ about: '' });
  }
</script>

<svelte:window onfocus={() => (nodes = check())} />

<p>{live.caller?.name} is {live.caller?.role} until {moment(live.caller?.expires)}.</p>
<section><button onclick={leave}>Sign out</button></section>
<section>
  <h2>Where this page can go on</h2>
  <ul class="rows">
    {#each nodes as { name, reached }}
      <li>
        {#await reached}
          <Mark is="busy" /><span><b>{name}</b> is being asked…</span>
        {:then}
          <Mark is="ok" /><span><b>{name}</b> answers</span>
        {:catch}
          <Mark is="warn" />
          <span class="grow">
            <b>{name}</b> is not reached{#each relayed ? [] : ways(name) as url}<a
                class="way"
                href={url}
                target="_blank"
                rel="noreferrer"
              >
                {url}
              </a>{/each}
          </span>
        {/await}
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
    <a href="/licences.txt">Licences of the page's libraries</a>
  </small>
</section>

<style>
  .way {
    display: block;
    padding: 2px 0;
  }
</style>
