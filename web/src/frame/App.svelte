<script>
  import { untrack } from 'svelte';
  import { follow, live } from '../lib/live.svelte.js';
  import { session } from '../lib/session.svelte.js';
  import Frame from './Frame.svelte';
  import SignIn from './SignIn.svelte';

  $effect(() => {
    const { token } = session;
    live.caller = undefined;
    if (token) return untrack(() => follow(token));
  });
</script>

{#if session.token && live.caller}<Frame />{:else}<SignIn />{/if}
