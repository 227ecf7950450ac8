<!-- The containers of a Compose project, each with its state and its image. -->
<script lang="ts">
  import type { Resource } from '../lib/api.ts';
  import { shown } from '../lib/labels.ts';
  import Mark from '../parts/Mark.svelte';

  let { primitives }: { primitives: Resource[] } = $props();

  const containers = $derived(primitives.flatMap((primitive) => primitive.containers ?? []));
</script>

{#if containers.length}
  <section>
    <h2>Containers</h2>
    <ul class="rows">
      {#each containers as container}
        {@const { mark, text } = shown(container)}
        <li>
          <Mark is={mark} /><span class="grow"><b>{container.name}</b> {text}<small>{container.image}</small></span>
        </li>
      {/each}
    </ul>
  </section>
{/if}
