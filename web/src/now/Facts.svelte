<!-- What every fail-over relies on. -->
<script>
  import { useCluster } from '../lib/cluster.svelte.js';
  import { count, list } from '../lib/format.js';
  import { href } from '../lib/route.svelte.js';
  import Mark from '../parts/Mark.svelte';

  const cluster = useCluster();

  function services() {
    const serving = cluster.services.filter((s) => s.on.length && s.mark !== 'bad');
    const away = cluster.services.filter((s) => s.mark === 'bad').map((s) => s.id);
    const note = away.length ? `away: ${list(away, 2)}` : 'none is away';
    return {
      name: 'Services',
      screen: 'map',
      mark: away.length && 'bad',
      value: `${serving.length} of ${cluster.services.length} serve`,
      note,
    };
  }

  function quorum({ present, voters, may_fail, text }) {
    return { name: 'Quorum', mark: !may_fail && 'warn', value: `${present} of ${count(voters, 'vote')}`, note: text };
  }

  function fencing(paths) {
    const broken = paths.filter((p) => !p.works).map((p) => p.node);
    const note = broken.length
      ? `not ${list(broken)}`
      : `${paths.filter((p) => p.proven).length || 'none'} proven for real`;
    return {
      name: 'Fencing',
      mark: broken.length && 'warn',
      value: `${paths.length - broken.length} of ${count(paths.length, 'node')}`,
      note,
    };
  }

  function links(networks) {
    const down = networks.filter((n) => n.down).map((n) => `link ${n.link} down at ${list(n.down)}`);
    return {
      name: 'Links',
      screen: 'map',
      mark: down.length && 'warn',
      value: `${networks.length - down.length} of ${networks.length} whole`,
      note: down[0] ?? 'among the nodes that are online',
    };
  }

  const spare = ({ fits, text }) => ({
    name: 'Spare room',
    mark: !fits && 'warn',
    value: fits ? 'enough' : 'too little',
    note: text,
  });

  const report = $derived(cluster.report);
</script>

{#if report}
  <ul>
    {#each [services(), quorum(report.quorum), fencing(report.fencing ?? []), links(report.links ?? []), spare(report.spare)] as fact}
      <li>
        <a href={href({}, fact.screen ?? 'safety')}>
          <small>{fact.name}</small>
          <b>
            {#if fact.mark}<Mark is={fact.mark} size={12} label="trouble" />{/if}
            {fact.value}
          </b>
          <small class="remark">{fact.note}</small>
        </a>
      </li>
    {/each}
  </ul>
{/if}

<style>
  ul {
    display: grid;
    grid-template-columns: repeat(5, minmax(0, 1fr));
    gap: 12px 0;
    margin-top: 24px;
  }
  a {
    display: block;
    height: 100%;
    padding: 0 16px;
    border-left: 1px solid var(--line);
    color: inherit;
    text-decoration: none;
  }
  a:hover b {
    color: var(--accent);
  }
  b {
    font-size: 17px;
    line-height: 28px;
  }
  @container (width < 760px) {
    ul {
      grid-template-columns: repeat(3, minmax(0, 1fr));
    }
    a {
      padding: 0 0 0 8px;
    }
    b {
      font-size: 14px;
      line-height: 20px;
    }
    .remark {
      display: none;
    }
  }
</style>
