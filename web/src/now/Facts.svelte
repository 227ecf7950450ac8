<script lang="ts">
  import type { Network } from '../lib/api.ts';
  import { useCluster } from '../lib/cluster.svelte.ts';
  import { count, list } from '../lib/format.js';
  import { live } from '../lib/live.svelte.js';
  import Tiles, { type Tile } from '../parts/Tiles.svelte';

  const cluster = useCluster();

  /** Summarises states, as "2 of 3 working" and "1 fails". */
  function tally(states: string[], good: string, word = good) {
    const others = Map.groupBy(states, (state) => state);
    const value = states.length ? `${others.get(good)?.length ?? 0} of ${states.length} ${word}` : 'none';
    others.delete(good);
    return { value, note: [...others].map(([state, { length }]) => `${length} ${state}`).join(', ') };
  }

  function services(): Tile {
    const all = cluster.services;
    const served = all.filter((service) => service.isServed);
    const states = all.map((service) => service.state);
    const value = all.length ? `${served.length} of ${all.length} up` : 'none';
    return { name: 'Services', screen: 'map', value, note: tally(states, 'up').note };
  }

  function quorum(): Tile {
    const { quorate, nodes } = live.status;
    const voters = nodes.filter((node) => node.voter);
    const note = `${voters.filter((node) => node.reachable).length} of ${count(voters.length, 'voter')} reachable`;
    return { name: 'Quorum', screen: 'safety', value: quorate ? 'yes' : 'no', note };
  }

  function links(networks: Network[] = []): Tile {
    const down = networks.filter((network) => network.down);
    const value = networks.length ? `${networks.length - down.length} of ${networks.length} up` : 'unknown';
    return { name: 'Links', screen: 'map', value, note: down.map((n) => `link ${n.link} down on ${list(n.down)}`)[0] };
  }

  function tiebreaker(): Tile[] {
    const t = live.status.tiebreaker;
    if (!t) return [];
    return [{ name: 'Tie-breaker', screen: 'safety', value: t.state, note: t.summary === t.state ? '' : t.summary }];
  }

  const tiles = $derived([
    services(),
    quorum(),
    ...tiebreaker(),
    links(cluster.report?.links),
    {
      name: 'Fence devices',
      screen: 'safety',
      ...tally(live.status.devices?.map((d) => d.state) ?? [], 'works', 'working'),
      ...(cluster.unfenced && !live.status.devices && { note: 'not needed' }),
    },
  ]);
</script>

<Tiles {tiles} />
