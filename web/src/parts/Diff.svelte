<!-- The blocks of a configuration that differ, line by line. -->
<script>
  import Some from './Some.svelte';

  let { changes, first = 6 } = $props();

  const linesOf = (text) => (text ? text.trimEnd().split('\n') : []);
  const unaligned = (line) => line?.replace(/ +=/, ' =');

  function compare(change) {
    const [old, now] = [linesOf(change.old), linesOf(change.new)];
    const lines = [];
    while (old.length || now.length) {
      const at = now.findIndex((line) => unaligned(line) === unaligned(old[0]));
      if (at === 0) old.shift();
      lines.push(at < 0 && old.length ? ['del', old.shift()] : [at === 0 ? 'span' : 'ins', now.shift()]);
    }
    return lines;
  }
</script>

<Some items={changes} {first} none="The configuration stays the same.">
  {#snippet children(changes)}
    {#each changes as change}
      <div>
        {#each compare(change) as [tag, line]}
          <svelte:element this={tag} class="line">{line}</svelte:element>
        {:else}
          <span class="line">The order of blocks changes.</span>
        {/each}
      </div>
    {/each}
  {/snippet}
</Some>

<style>
  div {
    margin: 8px 0;
    padding: 6px 0;
    border: 1px solid var(--line);
    border-radius: 6px;
    font: var(--mono);
  }
  .line {
    display: block;
    padding: 0 8px 0 28px;
    text-decoration: none;
    white-space: pre-wrap;
  }
  .line::before {
    float: left;
    margin-left: -18px;
  }
  ins {
    background: var(--ok-tint);
    &::before {
      content: '+' / 'added:';
    }
  }
  del {
    background: var(--bad-tint);
    &::before {
      content: '−' / 'removed:';
    }
  }
</style>
