<!-- Each node's part in a rolling reboot. -->
<script lang="ts">
  import type { Reboot } from '../lib/api.ts';
  import Order from '../orders/Order.svelte';
  import Mark from '../parts/Mark.svelte';
  import Name from '../parts/Name.svelte';

  let { reboot }: { reboot: Reboot } = $props();

  function progress(node: string): [mark: string, text: string] {
    if (node === reboot.node) return reboot.halted ? ['warn', `halted while ${reboot.step}`] : ['busy', reboot.step];
    if (reboot.nodes.indexOf(node) > reboot.nodes.indexOf(reboot.node)) return ['off', 'waiting'];
    return ['ok', reboot.skipped?.includes(node) ? 'needed no reboot' : 'rebooted'];
  }
</script>

<section>
  <header class="bar">
    <h2 class="grow">Rolling reboot</h2>
    <Order do="reboot-cancel" />
  </header>
  <ul class="rows">
    {#each reboot.nodes as node (node)}
      {@const [mark, text] = progress(node)}
      <li><span class="grow"><Name kind="node" name={node} /></span><span><Mark is={mark} /> {text}</span></li>
    {/each}
  </ul>
</section>
