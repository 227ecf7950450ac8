<!-- What has to be known on every screen. -->
<script>
  import { useCluster } from '../lib/cluster.svelte.ts';
  import { distance, list, moment } from '../lib/format.js';
  import { live, relayed } from '../lib/live.svelte.js';
  import { href, route } from '../lib/route.svelte.js';
  import { session } from '../lib/session.svelte.js';
  import Order from '../orders/Order.svelte';
  import { desk } from '../orders/orders.svelte.js';

  const cluster = useCluster();
  const { node, quorate, as_of, trial } = $derived(live.status);
  const servedHere = $derived(
    cluster.services.filter((s) => s.on.includes(node) && s.state !== 'down').map((s) => s.name),
  );
  // A lack of quorum has its own notice.
  const alarm = $derived.by(() => {
    const { mark, problems } = cluster.health;
    if (mark !== 'bad' || problems[0]?.code === 'no-quorum') return '';
    const isOutage = cluster.services.some((service) => service.mark === 'bad');
    return (isOutage && live.status.headline) || problems[0]?.text;
  });

  $effect(() => {
    const timer = desk.given && setTimeout(() => (desk.given = ''), 6000);
    return () => clearTimeout(timer);
  });
</script>

<section aria-label="Notices" class:doubt={live.stale || !quorate}>
  {#if live.stale}
    <p class="lost" role="alert">
      <b>Not live.</b> The data is from {moment(live.time)}, when {node} last answered. Trying all nodes…
      {#if relayed}Does <code>ha web</code> still run?{:else}<a href={href({ about: 'session' })}>
          Your browser may have to accept their certificates.
        </a>{/if}
    </p>
  {:else if !quorate}
    <p class="note bad" role="alert">
      <b>{node} has no quorum, and serves {list(servedHere) || 'nothing'}.</b>
      It records no events and accepts no requests. Its data about other nodes is
      <span aria-live="off">{as_of ? distance(as_of) : ''}</span> old.
    </p>
  {/if}
  {#if !live.stale && alarm && route.screen !== 'now'}
    <p class="note bad"><b>{alarm}</b> <a href={href({}, 'now')}>See what to do</a></p>
  {/if}
  {#if session.refused}
    <p class="note warn bar" role="alert">
      <span class="grow">
        <b>You are still signed in as {live.caller.name}, {live.caller.role}.</b> The new sign-in has failed: {session.notice}
      </span>
      <button onclick={() => (session.refused = false)}>Dismiss</button>
    </p>
  {/if}
  {#if session.limited}
    <p class="note">
      This session is read-only, and valid only on this node. When it began: {session.limited}. Run <code>ha web</code> again
      when that is over.
    </p>
  {/if}
  {#if trial}
    <p class="note warn bar">
      <span class="grow">
        The change by {trial.by} will be rolled back at <b>{moment(trial.until)}</b>, unless it is confirmed.
      </span>
      <Order do="confirm" primary /><Order do="take-back" />
    </p>
  {/if}
  <div role="status">
    {#if desk.given}<span class="given">Requested: {desk.given}</span>{/if}
  </div>
</section>

<style>
  section {
    margin: 0;
  }
  .doubt {
    position: sticky;
    top: 0;
    z-index: 3;
  }
  p {
    margin: 0;
    padding: 10px var(--gutter);
    border-radius: 0;
  }
  a {
    color: inherit;
  }
  .lost,
  .given {
    background: var(--ink);
    color: var(--paper);
  }
  .given {
    position: fixed;
    z-index: 3;
    bottom: 24px;
    left: 50%;
    padding: 10px 16px;
    border-radius: 8px;
    translate: -50%;
    pointer-events: none;
  }
</style>
