<!-- Omissions on which no failover depends, such as a missing alert recipient. 'ha ready' lists the same. -->
<script lang="ts">
  import { useCluster } from '../lib/cluster.svelte.ts';
  import Mark from '../parts/Mark.svelte';

  const cluster = useCluster();
  const remarks = $derived(cluster.readiness.data?.remarks);
</script>

{#if remarks}
  <section>
    <h2>Not set up</h2>
    <ul class="rows">
      {#each remarks as { text, detail }}
        <li><Mark is="dot" /><span class="grow">{text}<small>{detail}</small></span></li>
      {/each}
    </ul>
  </section>
{/if}
