<script>
  import { useCluster } from '../lib/cluster.svelte.ts';
  import Mark from '../parts/Mark.svelte';

  const cluster = useCluster();
  const spare = $derived(cluster.report?.spare);
</script>

{#if spare}
  <section>
    <h2>Spare capacity</h2>
    <p><Mark is={spare.fits ? 'dot' : 'warn'} /> {spare.fits ? 'Enough' : 'Too little'}: {spare.text}.</p>
    <ul class="rows">
      {#each spare.capacity as { node, name, used, total }}
        <li>
          <span class="grow"><b>{node}</b> {name}</span>{used} of {total}<meter
            value={used}
            max={total}
            aria-label="{name} used on {node}"
          ></meter>
        </li>
      {/each}
    </ul>
  </section>
{/if}
