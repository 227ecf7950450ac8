<!-- The command that the daemon recommends for a problem, and a button for it where there is one. -->
<script lang="ts">
  import type { Former, Mend } from '../lib/api.ts';
  import { live } from '../lib/live.svelte.js';
  import { Query } from '../lib/query.svelte.js';
  import Order from '../orders/Order.svelte';
  import Command from './Command.svelte';

  let { fix, primary = false }: { fix: Mend; primary?: boolean } = $props();

  const rollback = $derived(fix.order === 'rollback');
  const history = new Query<Former[]>(() => rollback && '/v1/config/history', { on: () => live.status.revision });
  const revision = $derived(history.data?.at(-2)?.revision);
</script>

<span class="bar">
  <Command text={fix.command} />
  {#if !rollback || revision !== undefined}
    <Order do={fix.order} resource={fix.resource} node={fix.node} {revision} {primary} />
  {/if}
</span>
