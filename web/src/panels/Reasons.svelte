<script>
  import { list } from '../lib/format.js';
  import { live } from '../lib/live.svelte.js';
  import { Query } from '../lib/query.svelte.js';
  import Answer from '../parts/Answer.svelte';
  import Some from '../parts/Some.svelte';

  let { resource } = $props();
  // The scheduler's reasons do not explain an election, or what a node does by itself.
  const scheduled = $derived(!resource.takeover && (live.status.quorate || !resource.stateless));
  const reasons = new Query(() => scheduled && `/v1/resources/${encodeURIComponent(resource.id)}/reasons`);
  const unsure = $derived(list([...resource.places.keys()].filter((node) => resource.places.get(node) === 'unknown')));
  const score = (text) =>
    ({ '-INFINITY': 'ruled out', INFINITY: 'must', '+INFINITY': 'must' })[text] ??
    (/^[1-9]/.test(text) ? `+${text}` : text);

  /** The first member of a group decides. That the others may run nowhere but beside it says nothing. */
  function inOrder(reasons) {
    const rank = (reason) => resource.names.indexOf(reason.instance.split(':')[0]);
    return reasons
      .toSorted((a, b) => rank(a) - rank(b))
      .map((reason, i) => {
        if (resource.kind !== 'group' || i === 0 || !reason.node) return reason;
        const because = reason.because?.filter((factor) => factor.constraint !== `group ${resource.id}`);
        return { ...reason, because, summary: `on ${reason.node}, with its group` };
      });
  }
</script>

<section>
  <h2>{resource.on.length ? 'Why is it there?' : 'Why is it not running?'}</h2>
  {#if resource.takeover}
    <p class="note">VRRP elects its holder by health and priority.</p>
  {:else if !live.status.quorate && resource.stateless}
    <p class="note">{live.status.node} has no quorum, and runs stateless services by itself.</p>
  {:else if !live.status.quorate}
    <p class="note bad">{live.status.node} has no quorum, so nothing is started.</p>
  {:else if unsure && !resource.on.length && !resource.stateless}
    <p class="note bad">It may still run on {unsure}. It starts elsewhere only when that is known to be off.</p>
  {/if}
  {#if scheduled}
    <Answer to={reasons}>
      {#snippet children(all)}
        <Some items={inOrder(all)} first={4}>
          {#snippet children(reasons)}
            <ul class="rows">
              {#each reasons as reason}
                <li>
                  <div class="grow">
                    <b>{reason.instance}</b>
                    {reason.node ? 'belongs' : reason.summary.startsWith('cannot') ? '' : 'is'}
                    {reason.summary}{reason.promotion ? `; ${reason.promotion}` : ''}
                    {#each reason.because as factor}
                      <small>
                        <span>{factor.node ?? 'everywhere'}</span> <b>{score(factor.score)}</b>
                        <span>{factor.constraint}</span>
                      </small>
                    {/each}
                  </div>
                </li>
              {/each}
            </ul>
          {/snippet}
        </Some>
      {/snippet}
    </Answer>{/if}
</section>

<style>
  small {
    display: grid;
    grid-template-columns: 72px 64px minmax(0, 1fr);
    gap: 8px;
    margin-top: 4px;
  }
</style>
