<script lang="ts">
  import type { Warning } from '../lib/api.ts';
  import { levelMark } from '../lib/words.js';
  import Fix from './Fix.svelte';
  import Mark from './Mark.svelte';
  import Some from './Some.svelte';

  /** The first `from` problems are shown elsewhere. */
  let { problems, label, from = 0 }: { problems: Warning[]; label: string; from?: number } = $props();

  const firstWithFix = ({ fix }: Warning) => problems.find((problem) => problem.fix?.command === fix?.command);
</script>

<Some items={problems.slice(from)} first={3}>
  {#snippet children(shown: Warning[])}
    <ul class="rows" aria-label={label}>
      {#each shown as problem}
        <li>
          <Mark is={levelMark[problem.level]} label={problem.level} />
          <div class="grow bar">
            <span class="grow text">{problem.text}<small>{problem.hint}</small></span>
            {#if problem.fix && firstWithFix(problem) === problem}<Fix fix={problem.fix} />{/if}
          </div>
        </li>
      {/each}
    </ul>
  {/snippet}
</Some>

<style>
  li:first-child {
    border: 0;
  }
  .text {
    flex-basis: 260px;
  }
</style>
