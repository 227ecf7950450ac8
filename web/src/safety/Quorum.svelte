<script>
  import { useCluster } from '../lib/cluster.svelte.ts';
  import { count } from '../lib/format.js';
  import { shown } from '../lib/labels.ts';
  import { live } from '../lib/live.svelte.js';
  import Order from '../orders/Order.svelte';
  import Mark from '../parts/Mark.svelte';
  import Name from '../parts/Name.svelte';
  import Tiebreaker from './Tiebreaker.svelte';

  const cluster = useCluster();
  const quorum = $derived(cluster.readiness.data?.quorum);
</script>

<section>
  <h2>Quorum{quorum?.voters ? `: ${quorum.present} of ${count(quorum.voters, 'vote')}, ${quorum.text}` : ''}</h2>
  <ul class="bar">
    {#each live.status.nodes as node (node.name)}
      <li class="grow" class:voter={node.voter} class:present={node.reachable}>
        <Name kind="node" name={node.name} /><small>
          {shown(node).text}, {!node.voter ? 'has no vote' : node.reachable ? 'votes' : 'its vote is missing'}
        </small>
      </li>
    {/each}
  </ul>
</section>
{#if live.status.tiebreaker}<Tiebreaker tiebreaker={live.status.tiebreaker} />{/if}
{#if live.status.tickets}
  <section>
    <h2>Tickets</h2>
    <ul class="rows">
      {#each live.status.tickets as { id, granted, standby }}
        <li>
          <Mark is={granted && !standby ? 'ok' : 'off'} /><b class="grow">{id}</b>{granted
            ? 'granted to this site'
            : 'not granted'}{standby ? ', in standby' : ''}
          {#if granted}
            <Order
              do={standby ? 'ticket-activate' : 'ticket-standby'}
              ticket={id}
              label={standby ? 'Activate' : 'Standby'}
            />
            <Order do="ticket-revoke" ticket={id} label="Revoke" />
          {:else}<Order do="ticket-grant" ticket={id} label="Grant" />{/if}
        </li>
      {/each}
    </ul>
  </section>
{/if}

<style>
  .rows > li {
    flex-wrap: wrap;
  }
  .bar li {
    flex-basis: 100px;
    align-self: start;
    padding-top: 8px;
    border-top: 6px solid var(--line);
  }
  .bar .voter {
    border-top: 6px dashed var(--warn);
  }
  .bar .voter.present {
    border-top: 6px solid var(--ok);
  }
</style>
