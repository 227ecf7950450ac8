<!-- When a service is away, a recent change is the first thing to suspect. -->
<script>
  import { distance } from '../lib/format.js';
  import { live } from '../lib/live.svelte.js';
  import { Query } from '../lib/query.svelte.js';
  import { href } from '../lib/route.svelte.js';
  import Order from '../orders/Order.svelte';

  const RECENT = 30 * 60_000;
  const history = new Query(() => '/v1/config/history', { on: () => live.status.revision });
  const [last, before] = $derived(history.data?.toReversed() ?? []);
  const allThere = $derived(live.status.nodes.every((node) => node.state !== 'unclean'));
</script>

{#if before && allThere && !live.status.trial && live.time - Date.parse(last.time) < RECENT}
  <p class="bar">
    <span class="grow">{distance(last.time)} ago: <a href={href({}, 'changes')}>{last.change}</a></span>
    <Order do="rollback" revision={before.revision} label="Roll that back" />
  </p>
{/if}

<style>
  p {
    margin-top: 8px;
  }
  span {
    flex-basis: 380px;
  }
</style>
