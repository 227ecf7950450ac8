<!-- The sentences of 'ha explain' about a service or a virtual IP. -->
<script lang="ts">
  import type { Explanation } from '../lib/api.ts';
  import { Query } from '../lib/query.svelte.js';
  import Answer from '../parts/Answer.svelte';

  let { resource }: { resource: string } = $props();
  const explanation = new Query<Explanation>(() => `/v1/resources/${encodeURIComponent(resource)}/explanation`);
</script>

<section>
  <h2>Why</h2>
  <Answer to={explanation}>
    {#snippet children({ placement, other_nodes: others = [] }: Explanation)}
      <p>{placement.join(' ')}</p>
      <ul class="rows">
        {#each others as sentence}<li>{sentence}</li>{/each}
      </ul>
    {/snippet}
  </Answer>
</section>
