<!-- Takes the matrix's place where that does not fit: each service with the failure that harms it most. -->
<script>
  import { live } from '../lib/live.svelte.js';
  import { faultName, lasting, nodeState, outage } from '../lib/words.js';
  import Mark from '../parts/Mark.svelte';
  import Name from '../parts/Name.svelte';

  let { services } = $props();
</script>

<ul class="bar" aria-label="Nodes">
  {#each live.status.nodes as node}
    {@const { mark, text } = nodeState(node)}
    <li class="note"><Mark is={mark} /> <Name kind="node" name={node.name} /><small>{text}</small></li>
  {/each}
</ul>
<ul class="rows" aria-label="Services">
  {#each services as { id, mark, text, on, ready } (id)}
    <li>
      <Mark is={mark} />
      <span class="grow">
        <Name kind="service" name={id} /><small>{text}{on.length && ready?.next ? `, next ${ready.next}` : ''}</small>
      </span>
      {#if on.length && ready?.worst}
        <span class="worst">
          <b class:warn={lasting(ready.worst)}>{outage(ready.worst)}</b><small>
            if {faultName(ready.worst_if)} fails
          </small>
        </span>
      {/if}
    </li>
  {/each}
</ul>

<style>
  .bar {
    margin: 12px 0;
  }
  .note {
    flex: 1 1 auto;
  }
  .worst {
    flex: none;
    max-width: 50%;
    text-align: right;
  }
</style>
