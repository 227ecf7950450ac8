<script>
  import Changes from '../changes/Changes.svelte';
  import { Cluster, shareCluster } from '../lib/cluster.svelte.ts';
  import { live } from '../lib/live.svelte.js';
  import { route } from '../lib/route.svelte.js';
  import ClusterMap from '../map/ClusterMap.svelte';
  import Now from '../now/Now.svelte';
  import Dialog from '../orders/Dialog.svelte';
  import { desk } from '../orders/orders.svelte.js';
  import Panel from '../panels/Panel.svelte';
  import Maintenance from '../safety/Maintenance.svelte';
  import Safety from '../safety/Safety.svelte';
  import Timeline from '../time/Timeline.svelte';
  import WhatIf from '../whatif/WhatIf.svelte';
  import Header from './Header.svelte';
  import Notices from './Notices.svelte';

  const screens = [
    { id: 'now', title: 'Now', View: Now },
    { id: 'whatif', title: 'What if', View: WhatIf },
    { id: 'map', title: 'Map', View: ClusterMap },
    { id: 'time', title: 'Timeline', View: Timeline },
    { id: 'changes', title: 'Changes', View: Changes },
    { id: 'safety', title: 'Safety', View: Safety },
    { id: 'maintenance', title: 'Maintenance', View: Maintenance },
  ];
  const screen = $derived(screens.find((s) => s.id === route.screen) ?? screens[0]);
  let main, focused;

  shareCluster(new Cluster());

  // These come after the first screen, but before they are needed: by then their node may be gone.
  setTimeout(() => Promise.allSettled([import('../map/Graph.svelte'), import('../time/Plot.svelte')]), 2000);

  $effect(() => {
    screen;
    scrollTo(0, 0);
    main.focus({ preventScroll: true });
  });
  $effect(() => () => (desk.order = undefined)); // it must not wait for whoever signs in next

  // A button goes when its order is done, or cannot be given any more. The keyboard stays near.
  $effect(() => {
    const observer = new MutationObserver(() => {
      if (focused?.isConnected || document.activeElement !== document.body) return;
      (document.getElementById('about') ?? main)?.focus({ preventScroll: true });
    });
    observer.observe(document.body, { childList: true, subtree: true });
    return () => observer.disconnect();
  });
</script>

<svelte:document onfocusin={(event) => (focused = event.target)} />

<Header {screens} {screen} />
<Notices />
<div class="sheet" class:stale={live.stale} class:beside={route.params.about}>
  <main bind:this={main} tabindex="-1" aria-label={screen.title}>
    {#key screen}
      <svelte:boundary onerror={(error) => console.error(error)}>
        <screen.View />
        {#snippet failed(error, retry)}
          <p class="note bad" role="alert">
            This screen cannot be displayed: {error.message} <button onclick={retry}>Try again</button>
          </p>
        {/snippet}
      </svelte:boundary>
    {/key}
  </main>
  {#if route.params.about}{#key route.params.about}<Panel about={route.params.about} />{/key}{/if}
</div>
{#if desk.order}<Dialog asked={desk.order} />{/if}

<style>
  .sheet {
    display: flex;
    gap: 32px;
    max-width: 1760px;
    margin: auto;
    padding: 24px var(--gutter) 64px;
  }
  main {
    flex: 1;
    min-width: 0;
    container-type: inline-size;
  }
  .stale {
    filter: grayscale(1);
    background: repeating-linear-gradient(135deg, transparent 0 12px, var(--shade) 12px 24px);
  }
  @media (width < 1000px) {
    .beside main {
      display: none;
    }
  }
</style>
