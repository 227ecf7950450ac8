<script>
  import bad from '../icons/bad.svg';
  import ok from '../icons/ok.svg';
  import unknown from '../icons/unknown.svg';
  import warn from '../icons/warn.svg';
  import { useCluster } from '../lib/cluster.svelte.ts';
  import { clock } from '../lib/format.js';
  import { live } from '../lib/live.svelte.js';
  import { adjust, href, route } from '../lib/route.svelte.js';
  import Mark from '../parts/Mark.svelte';

  let { screens, screen } = $props();
  const cluster = useCluster();
  const health = $derived(live.stale ? undefined : cluster.health);
  const mark = $derived(health?.mark ?? 'off');
  let search = $state();

  $effect(() => {
    const icon = document.querySelector('link[rel=icon]');
    icon.href = { ok, warn, bad }[mark] ?? unknown;
    return () => (icon.href = unknown);
  });

  function onkeydown(event) {
    if (event.key !== '/' || event.target.closest('input, textarea, dialog')) return;
    event.preventDefault();
    if (search) return search.focus();
    addEventListener('hashchange', () => setTimeout(() => search?.focus()), { once: true });
    location.hash = href({}, 'now');
  }
</script>

<svelte:window {onkeydown} />
<svelte:head><title>{live.status.cluster}: {health?.brief ?? 'not live'} · {screen.title}</title></svelte:head>

<header>
  <b class="cluster clip"><Mark is={mark} size={12} label={health?.brief} /> {live.status.cluster}</b>
  <nav aria-label="Screens">
    {#each screens as { id, title }}
      <a href={href({}, id)} aria-current={id === screen.id && 'page'}>{title}</a>
    {/each}
  </nav>
  {#if ['now', 'whatif', 'map', 'time'].includes(screen.id)}
    <input
      type="search"
      class:few={cluster.services.length <= 6 && !route.params.find}
      placeholder="Find a service  /"
      aria-label="Find a service"
      bind:this={search}
      bind:value={() => route.params.find ?? '', (find) => adjust({ find })}
    />
  {/if}
  <span class="soft source">
    <time>{clock(live.time)}</time>
    {live.stale ? 'not live' : `live from ${live.status.node}`}
  </span>
  <a class="clip person" href={href({ about: 'session' })}>{live.caller.name}, {live.caller.role}</a>
  <p class="spoken" role="status">{health?.headline} {health?.problems[0]?.text}</p>
</header>

<style>
  header {
    display: flex;
    flex-wrap: wrap;
    gap: 0 24px;
    align-items: center;
    padding: 0 var(--gutter);
    border-bottom: 1px solid var(--line);
  }
  .cluster {
    max-width: 25vw;
    font-size: 16px;
    line-height: 48px;
  }
  .person {
    max-width: 30vw;
    padding: 4px 0;
  }
  nav {
    display: flex;
    flex: 1;
    gap: 20px;
  }
  nav a {
    padding: 15px 0 13px;
    border-bottom: 2px solid transparent;
    color: var(--soft);
    text-decoration: none;
    white-space: nowrap;
    outline-offset: -2px;
  }
  nav a:hover {
    color: var(--ink);
  }
  nav a[aria-current='page'] {
    border-color: var(--accent);
    color: var(--ink);
    font-weight: 600;
  }
  @media (width < 1200px) {
    header {
      gap: 0 12px;
      font-size: 13px;
    }
    .source {
      margin-left: auto;
    }
    time,
    .few {
      display: none;
    }
    nav {
      order: 1;
      flex-basis: 100%;
      flex-wrap: wrap;
      gap: 0 20px;
    }
    nav a {
      padding: 6px 0;
    }
    input {
      order: 2;
      width: 100%;
      margin: 8px 0;
    }
  }
</style>
