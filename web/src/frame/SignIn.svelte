<script>
  import { live } from '../lib/live.svelte.js';
  import { session, signIn } from '../lib/session.svelte.js';
  import Command from '../parts/Command.svelte';

  let secret = $state('');

  function submit(event) {
    event.preventDefault();
    signIn(secret.trim());
    secret = '';
  }
</script>

<svelte:head><title>Linux-HA</title></svelte:head>

<main>
  <b class="soft">Linux-HA</b>
  {#if session.token || session.busy}
    <h1>{live.stale ? 'No node responds yet. Retrying…' : 'Connecting…'}</h1>
  {:else}
    <h1>Sign in</h1>
    {#if session.notice}<p class="note" role="alert">{session.notice}</p>{/if}
    <p>Run <Command text="ha web" /> on a node, and open the address that it prints.</p>
    <form onsubmit={submit}>
      <label for="secret">Or paste that address, or a token</label>
      <input id="secret" type="password" autocomplete="off" bind:value={secret} />
      <button class="primary">Sign in</button>
      <small>With a client certificate, leave the field empty.</small>
    </form>
  {/if}
</main>

<style>
  main {
    display: grid;
    gap: 16px;
    max-width: 420px;
    margin: 18vh auto 0;
    padding: 16px;
  }
  form {
    display: grid;
    gap: 8px;
    padding-top: 16px;
    border-top: 1px solid var(--line);
  }
  .note::first-letter {
    text-transform: uppercase;
  }
</style>
