<!-- Shows what an order would do, and gives it if that is still so. -->
<script>
  import { MINUTE, list, span } from '../lib/format.js';
  import { Refusal } from '../lib/http.ts';
  import { live } from '../lib/live.svelte.js';
  import { lasting } from '../lib/words.js';
  import Command from '../parts/Command.svelte';
  import Consequences from './Consequences.svelte';
  import { allowed, describe, desk, give, preview } from './orders.svelte.js';

  let { asked } = $props();
  // svelte-ignore state_referenced_locally
  const { ongiven, onmistakes, ...order } = asked;
  const kind = describe(order);

  let dialog, cancel;
  let plan = $state.raw();
  let trouble = $state('');
  let lasts = $state(0);
  let sworn = $state(false);
  let busy = $state(false);

  const outages = $derived(kind.forcible && plan?.result?.down);
  const intents = $derived(
    [plan?.removes && `remove ${plan.removes.join(' and ')}`, outages && `take ${list(outages)} down`].filter(Boolean),
  );
  const oath = $derived(intents.length ? `I mean to ${intents.join(', and to ')}` : kind.oath);
  const command = $derived(`ha ${kind.command.trim()}${lasts ? ` ${kind.deadline.flag} ${lasts / MINUTE}m` : ''}`);

  async function look(why = '') {
    [trouble, plan, sworn, busy] = [why, undefined, false, true];
    try {
      plan = await preview({ ...order, force: kind.forcible });
    } catch (error) {
      trouble = error instanceof Refusal ? error.message : 'The node does not respond. Nothing was done.';
      if (onmistakes && error.mistakes?.length) {
        dialog?.close();
        onmistakes(error.mistakes);
      }
    }
    busy = false;
  }

  async function submit() {
    [trouble, busy] = ['', true];
    try {
      await give({ ...order, for: lasts, allow_removal: sworn, force: !!outages }, plan.consent);
      desk.given = kind.title;
      ongiven?.();
      dialog?.close();
    } catch (error) {
      trouble =
        error instanceof Refusal
          ? error.message
          : 'No response. The request may have succeeded: check the timeline before you repeat it.';
      [plan, busy] = [undefined, false];
      cancel?.focus();
      if (error.status === 412) look(trouble);
    }
  }

  look();
  $effect(() => {
    dialog.showModal();
    cancel.focus({ preventScroll: true });
  });
</script>

<svelte:window onhashchange={() => dialog.close()} />

<dialog
  bind:this={dialog}
  aria-labelledby="order"
  onclose={() => (desk.order = undefined)}
  oncancel={(event) => busy && plan && event.preventDefault()}
>
  <h2 id="order">{kind.title}?</h2>
  {#if kind.means}<p class="soft">{kind.means}</p>{/if}
  {#if trouble}<p class="note bad" role="alert">{trouble}</p>{/if}
  <div aria-live="polite" aria-busy={busy}>
    {#if plan}<Consequences {plan} />{:else if busy}<p class="soft">Computing the preview…</p>{/if}
  </div>
  <div class="bar buttons">
    {#if live.stale}
      <p class="note bad" role="alert"><b>Not live.</b> No node answers, so nothing can be requested now.</p>
    {:else if !live.status.quorate}
      <p class="note bad" role="alert">{live.status.node} has no quorum, so nothing can be requested now.</p>
    {/if}
    {#if plan && kind.deadline}
      <label class="bar">
        {kind.deadline.label}
        <select bind:value={lasts}>
          <option value={0}>never</option>
          {#each kind.deadline.times as time}<option value={time}>after {span(time)}</option>{/each}
        </select>
      </label>
    {/if}
    {#if plan && oath}<label class="note bad"><input type="checkbox" bind:checked={sworn} /> {oath}</label>{/if}

    <span class="grow"><Command text={command} /></span>
    <span class="bar">
      <button bind:this={cancel} disabled={busy && plan} onclick={() => dialog.close()}>Cancel</button>
      {#if plan && allowed(order)}
        <button
          class="primary"
          class:danger={kind.danger || plan.fences || plan.result?.down || plan.effects.some(lasting)}
          disabled={busy || (oath && !sworn)}
          onclick={submit}
        >
          {kind.title}
        </button>
      {:else if !plan && !busy}<button onclick={() => look()}>Preview again</button>{/if}
    </span>
  </div>
</dialog>

<style>
  dialog {
    width: 700px;
    max-width: calc(100vw - 16px);
    max-height: 86dvh;
    margin-top: 8dvh;
    padding: 24px 24px 0;
    border: 1px solid var(--line);
    border-radius: 12px;
    background: var(--paper);
    color: inherit;
    scroll-padding-bottom: 180px;
    box-shadow: 0 24px 64px #0004;
  }
  dialog::backdrop {
    background: #05080c99;
  }
  h2 {
    margin-bottom: 4px;
    font-size: 20px;
  }
  label,
  .buttons > p {
    width: 100%;
    margin-bottom: 4px;
  }
  p.note {
    margin-top: 16px;
  }
  .note {
    display: block;
    white-space: pre-line;
  }
  .buttons {
    position: sticky;
    bottom: 0;
    justify-content: end;
    margin: 24px -24px 0;
    padding: 16px 24px;
    background: var(--shade);
  }
</style>
