<!-- A wiring diagram: links above the nodes, fence devices below. -->
<script>
  import { useCluster } from '../lib/cluster.svelte.ts';
  import { live } from '../lib/live.svelte.js';
  import { href } from '../lib/route.svelte.js';
  import Mark from '../parts/Mark.svelte';
  import Name from '../parts/Name.svelte';
  import Host from './Host.svelte';

  let { scenario } = $props();
  const cluster = useCluster();
  const fails = (fault) => scenario?.faults.includes(fault);
  const devicesOf = (node) =>
    live.status.devices?.filter((d) => d.fences?.includes(node) || d.may_fence?.includes(node)) ?? [];
  const isDown = (node, link) =>
    !node.reachable ||
    cluster.deafOn(link).includes(node.name) ||
    fails(`cable:${node.name}:${link}`) ||
    fails(`network:${link}`);
</script>

<div class="scroll">
  <div class="wiring" style:--nodes={live.status.nodes.length} style:--links={cluster.links.length}>
    {#each cluster.links as link}
      <div class="bus" class:down={fails(`network:${link}`)}><Name kind="network" name={link} /></div>
    {/each}
    {#each live.status.nodes as node (node.name)}
      <div class="column" role="group" aria-label={node.name}>
        {#each node.addresses as address, i}
          {@const down = isDown(node, i + 1)}
          <a
            class="cable"
            class:down
            style:--link={i}
            href={href({ about: `cable:${node.name}:${i + 1}` })}
            title={address}
            aria-label="link {i + 1} of {node.name}: {down ? 'down' : 'up'}"
          ></a>
        {/each}
        <Host {node} {scenario} />
        <ul>
          {#each devicesOf(node.name) as device}
            {@const state = fails(`device:${device.id}`) ? 'fails' : device.state}
            <li>
              <Mark is={{ works: 'ok', unknown: 'off' }[state] ?? 'warn'} />
              <Name kind="device" name={device.id} /><small>fence device, {state}</small>
            </li>
          {:else}
            <li class="soft">{cluster.fencePath(node.name)?.watchdog ? 'watchdog' : 'no fence device'}</li>
          {/each}
        </ul>
      </div>
    {/each}
  </div>
</div>

<style>
  .wiring {
    display: grid;
    grid-template-columns: repeat(var(--nodes), minmax(100px, 1fr));
    gap: 0 min(24px, 2cqw);
  }
  .bus {
    grid-column: 1 / -1;
    height: 32px;
    padding-top: 4px;
    border-bottom: 3px solid var(--control);
  }
  .bus.down {
    border-bottom: 3px dashed var(--warn);
  }
  .column {
    position: relative;
    display: grid;
    grid-row: span 2;
    grid-template: subgrid / minmax(0, 1fr);
    margin-top: 32px;
  }
  .cable {
    position: absolute;
    bottom: 100%;
    right: calc(8% + (var(--links) - var(--link) - 1) * 24px);
    width: 24px;
    height: calc((var(--links) - var(--link)) * 32px);
    color: var(--control);
    &::before {
      content: '';
      position: absolute;
      inset: 0 11px;
      border-left: 2px solid;
    }
    &::after {
      content: '';
      position: absolute;
      top: -7px;
      left: 6px;
      width: 8px;
      height: 8px;
      border: 2px solid;
      border-radius: 50%;
      background: currentColor;
    }
    &:hover {
      color: var(--accent);
    }
    &.down {
      color: var(--warn);
      &::before {
        border-left-style: dashed;
      }
      &::after {
        background: var(--paper);
      }
    }
  }
  ul {
    margin-left: min(16px, 2cqw);
  }
  li::before {
    content: '';
    display: block;
    height: 20px;
    margin-left: 4px;
    border-left: 2px solid var(--control);
  }
</style>
