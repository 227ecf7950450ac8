<script>
  import { list } from '../lib/format.js';
  import { live } from '../lib/live.svelte.js';
  import { href } from '../lib/route.svelte.js';
  import { failuresOf } from '../lib/resources.ts';
  import Mark from '../parts/Mark.svelte';
  import Failures from './Failures.svelte';
  import Without from './Without.svelte';

  let { device } = $props();
</script>

<p>
  <Mark is={{ works: 'ok', unknown: 'off' }[device.state] ?? 'warn'} />
  {device.state}{device.error ? `: ${device.error}` : ''}
  <small>{device.agent}{device.watched_on ? `, monitored on ${list(device.watched_on)}` : ''}</small>
</p>
<Failures resource={device.id} failures={failuresOf(live.status, [device.id])} />
<Without fault="device:{device.id}" />
<section>
  <h2>And if a node fails then?</h2>
  <ul class="rows">
    {#each device.fences ?? device.may_fence as node}
      <li><a href={href({ without: `device:${device.id},node:${node}` }, 'map')}>Without {device.id} and {node}</a></li>
    {/each}
  </ul>
</section>
