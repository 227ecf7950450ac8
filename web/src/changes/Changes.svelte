<script>
  import { live } from '../lib/live.svelte.js';
  import { Query } from '../lib/query.svelte.js';
  import Answer from '../parts/Answer.svelte';
  import Some from '../parts/Some.svelte';
  import Editor from './Editor.svelte';
  import Revision from './Revision.svelte';

  const seldom = { on: () => `${live.status.node} ${live.status.revision}`, every: 600_000, pause: 100 };
  const text = new Query(() => '/v1/config/text', seldom);
  const history = new Query(() => '/v1/config/history', seldom);
</script>

<h1>Changes</h1>
<p class="soft">
  {live.caller?.role === 'admin'
    ? 'Every change is previewed before it is applied.'
    : 'Only an admin changes the configuration. Values that may be secret are hidden.'}
</p>
<div class="columns">
  <section><Answer to={text}>{#snippet children(running)}<Editor {running} />{/snippet}</Answer></section>
  <section>
    <h2>History</h2>
    <Answer to={history}>
      {#snippet children(kept)}
        <Some items={kept.toReversed()}>
          {#snippet children(revisions)}
            <ol>
              {#each revisions as former, i (former.file)}<Revision {former} running={i === 0} />{/each}
            </ol>
          {/snippet}
        </Some>
      {/snippet}
    </Answer>
  </section>
</div>

<style>
  h2 {
    line-height: 32px;
  }
</style>
