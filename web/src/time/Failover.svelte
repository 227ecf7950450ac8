<!-- The stages of one fail-over, on one scale. -->
<script>
  import { list, moment, MS, span } from '../lib/format.js';

  let { failover, open } = $props();
  const part = (ns) => `${Math.min(100, Math.max(0, (100 * ns) / failover.took))}%`;
  const services = $derived(
    list(failover.outages?.map((o) => `${o.service} was down for ${o.length ?? span(o.took)}`)),
  );
</script>

<details {open}>
  <summary>
    <b>{failover.node} was lost at {moment(failover.began)}:</b>
    <span class:bad={failover.open}>
      {failover.open ? 'not over after' : `${services || 'no service was down'}; over after`}
      {span(failover.took)}
    </span>
  </summary>
  <ol>
    {#each failover.stages as stage, i}
      <li>
        <span>{stage.name}</span>
        <div>
          <i
            class:waits={failover.open && i === failover.stages.length - 1}
            style:margin-left={part((Date.parse(stage.began) - Date.parse(failover.began)) * MS)}
            style:width={part(stage.took)}
          ></i>
          <small>{stage.text.split('; recovered from')[0]}</small>
        </div>
        <b>{span(stage.took)}</b>
      </li>
    {/each}
  </ol>
</details>

<style>
  summary {
    padding: 8px 0;
    border-top: 1px solid var(--line);
  }
  li {
    display: grid;
    grid-template-columns: 72px minmax(0, 1fr) 72px;
    gap: 8px;
    padding-bottom: 10px;
  }
  li b {
    text-align: right;
  }
  i {
    display: block;
    min-width: 3px;
    height: 10px;
    margin-block: 5px 3px;
    border-radius: 2px;
    background: var(--accent);
  }
  .waits {
    background: var(--bad);
  }
</style>
