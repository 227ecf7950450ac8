<script>
  import { moment } from '../lib/format.js';
  import { live } from '../lib/live.svelte.js';
  import { Query } from '../lib/query.svelte.js';
  import Order from '../orders/Order.svelte';
  import Answer from '../parts/Answer.svelte';
  import Diff from '../parts/Diff.svelte';

  let { former, running } = $props();
  let open = $derived(running);
  const changes = new Query(() => open && `/v1/config/history/${former.revision}/changes`, {
    on: () => {},
    every: 600_000,
  });
</script>

<li>
  <details bind:open>
    <summary>
      <b>{former.revision}</b>
      {former.note || former.change || 'the oldest stored revision'}
      <small>{moment(former.time)}{former.by ? `, by ${former.by}` : ''}</small>
    </summary>
    {#if open}<Answer to={changes}>{#snippet children(changes)}<Diff {changes} first={2} />{/snippet}</Answer>{/if}
  </details>
  <span class="soft">
    {#if running}running{:else if !live.status.trial}<Order
        do="rollback"
        revision={former.revision}
        label="Roll back"
      />{/if}
  </span>
</li>

<style>
  li {
    position: relative;
    padding: 10px 0;
    border-top: 1px solid var(--line);
  }
  summary {
    margin-right: 112px;
  }
  b {
    margin-right: 4px;
  }
  span {
    position: absolute;
    top: 12px;
    right: 0;
  }
</style>
