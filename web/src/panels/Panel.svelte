<!-- Answers the questions about one thing: beside the screen, or on a narrow one in its place. -->
<script>
  import { tick } from 'svelte';
  import { MediaQuery } from 'svelte/reactivity';
  import { useCluster } from '../lib/cluster.svelte.ts';
  import { live } from '../lib/live.svelte.js';
  import { adjust } from '../lib/route.svelte.js';
  import { faultName } from '../lib/words.js';
  import { desk } from '../orders/orders.svelte.js';
  import Address from './Address.svelte';
  import Device from './Device.svelte';
  import Hearing from './Hearing.svelte';
  import Node from './Node.svelte';
  import Service from './Service.svelte';
  import Session from './Session.svelte';
  import Without from './Without.svelte';

  let { about } = $props();
  const cluster = useCluster();
  const [kind, name, link] = $derived(about.split(':'));
  const service = $derived(['service', 'address'].includes(kind) && cluster.service(name));
  const address = $derived(kind === 'address' && service?.addresses.find((ip) => ip.id === name));
  const node = $derived(kind === 'node' && live.status.nodes.find((n) => n.name === name));
  const device = $derived(kind === 'device' && live.status.devices?.find((d) => d.id === name));
  const beside = new MediaQuery('min-width: 1000px');
  const opener = document.activeElement;

  async function close() {
    adjust({ about: '' });
    await tick();
    opener?.focus();
  }
</script>

<svelte:window onkeydown={(event) => event.key === 'Escape' && !desk.order && close()} />

<svelte:element this={beside.current ? 'aside' : 'main'} class="panel" aria-labelledby="about">
  <header>
    <h1 id="about" class="grow" tabindex="-1" {@attach (heading) => heading.focus()}>
      {kind === 'session' ? 'Your session' : address?.id || service?.name || faultName(about)}
    </h1>
    <button class="quiet" onclick={close}>Close</button>
  </header>
  {#if address}
    <Address {address} {service} />
  {:else if service}
    <Service {service} />
  {:else if node}
    <Node {node} />
  {:else if device}
    <Device {device} />
  {:else if kind === 'network' || kind === 'cable'}
    <Without fault={about} />
    <Hearing links={[Number(link ?? name)]} nodes={link ? [name] : live.status.nodes.map((n) => n.name)} />
  {:else if kind === 'session'}
    <Session />
  {:else}
    <p class="soft">Nothing in the cluster has this name.</p>
  {/if}
</svelte:element>

<style>
  .panel {
    flex: none;
    width: 100%;
  }
  .panel :global(h2) {
    font-size: 14px;
    line-height: 20px;
  }
  .panel :global(section) {
    margin-top: 24px;
  }
  header {
    display: flex;
    align-items: center;
  }
  h1 {
    font-size: 20px;
    scroll-margin-top: 200px;
  }
  @media (width >= 1000px) {
    .panel {
      position: sticky;
      top: 48px;
      width: 400px;
      height: calc(100dvh - 84px);
      padding: 4px 4px 16px 32px;
      overflow-y: auto;
      border-left: 1px solid var(--line);
    }
  }
</style>
