<script>
  import { Query } from '../lib/query.svelte.js';
  import { href } from '../lib/route.svelte.js';
  import { faultName, whatIf } from '../lib/words.js';
  import Answer from '../parts/Answer.svelte';
  import Effects from '../parts/Effects.svelte';
  import Forecast from '../parts/Forecast.svelte';

  let { fault } = $props();
  const scenario = new Query(() => whatIf([fault]));
</script>

<Forecast>
  <h2>What if {faultName(fault)} fails?</h2>
  <Answer to={scenario}>
    {#snippet children({ effects, then })}
      <Effects {effects} />
      <p class="soft">{then} <a href={href({ without: fault }, 'map')}>Show it on the map</a></p>
    {/snippet}
  </Answer>
</Forecast>
