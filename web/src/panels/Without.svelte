<script>
  import { Query } from '../lib/query.svelte.js';
  import { href } from '../lib/route.svelte.js';
  import { faultName, whatIf } from '../lib/words.js';
  import Answer from '../parts/Answer.svelte';
  import Effects from '../parts/Effects.svelte';

  let { fault } = $props();
  const scenario = new Query(() => whatIf([fault]));
</script>

<section>
  <h2>What stops if {faultName(fault)} goes?</h2>
  <Answer to={scenario}>
    {#snippet children({ effects, then })}
      <Effects {effects} />
      <p class="soft">{then} <a href={href({ without: fault }, 'map')}>Show it on the map</a></p>
    {/snippet}
  </Answer>
</section>
