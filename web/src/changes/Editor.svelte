<script module>
  // A draft outlives a look at another screen. It is stored nowhere: it may have new secrets.
  let kept = $state.raw();
  addEventListener('beforeunload', (event) => kept && event.preventDefault());
</script>

<script>
  import { tick } from 'svelte';
  import { live } from '../lib/live.svelte.js';
  import Order from '../orders/Order.svelte';
  import { merge } from './merge.js';

  let { running } = $props();
  let area;
  let scrolled = $state(0);
  let mistakes = $state.raw([]);

  const admin = $derived(live.caller?.role === 'admin');
  const draft = $derived(admin && kept?.by === live.caller.name ? kept.draft : undefined);
  const text = $derived((draft ?? running).text);
  const lines = $derived(text.split('\n'));

  function edit(text, base = draft ? kept.base : running) {
    kept = text === running.text ? undefined : { by: live.caller.name, base, draft: { text, of: base.of } };
  }

  async function catchUp() {
    edit(merge(text, kept.base.text, running.text), running);
    await tick();
    const line = lines.findIndex((l) => l.startsWith('<<<<<<<')) + 1;
    if (line) onmistakes([{ line, summary: 'you have both changed this', hint: 'keep the lines that are right' }]);
    else area.focus();
  }

  function discard() {
    [kept, mistakes] = [undefined, []];
  }

  function show({ line }) {
    if (!line || line > lines.length) return;
    const end = lines.slice(0, line).join('\n').length;
    area.focus();
    area.setSelectionRange(end - lines[line - 1].length, end);
    area.scrollTop = (area.scrollHeight * line) / lines.length - area.clientHeight / 2;
  }

  function onmistakes(found) {
    mistakes = found;
    show(found[0]);
  }
</script>

<h2 id="editor">{draft ? 'Your draft' : 'The running configuration'}</h2>
<div class="editor">
  <pre aria-hidden="true" style:translate="0 {-scrolled}px">{lines.map((_, i) => i + 1).join('\n')}</pre>
  <textarea
    aria-labelledby="editor"
    wrap="off"
    spellcheck="false"
    autocapitalize="off"
    readonly={!admin}
    bind:this={area}
    bind:value={() => text, edit}
    onscroll={() => (scrolled = area.scrollTop)}></textarea>
</div>
<div role="alert">
  {#each draft ? mistakes.slice(0, 10) : [] as mistake}
    <p class="note bad">
      {#if mistake.line}<button class="quiet" onclick={() => show(mistake)}>Line {mistake.line}</button>{/if}
      {mistake.summary}{mistake.hint ? `; ${mistake.hint}` : ''}
    </p>
  {/each}
</div>
{#if draft}
  <p class="bar" onclickcapture={() => (mistakes = [])}>
    {#if draft.of !== running.of}
      <span class="note warn" role="alert">Another change was applied since you began editing.</span>
      <button class="primary" onclick={catchUp}>Merge it into my draft</button>
    {:else if live.status.trial}
      First confirm or roll back the last change.
    {:else}
      <Order do="apply" label="Preview" primary {draft} {onmistakes} ongiven={discard} />{/if}
    <button onclick={discard}>Discard</button>
  </p>
{/if}
{#if admin}
  <small>
    Edit it here, or paste a file. Secrets appear as numbered placeholders. Comments are not kept. If you keep a
    cluster.hcl, put the change there as well.
  </small>
{/if}

<style>
  h2 {
    line-height: 32px;
  }
  .editor {
    display: flex;
    height: max(280px, 100dvh - 350px);
    margin-bottom: 8px;
    overflow: hidden;
    border: 1px solid var(--control);
    border-radius: 6px;
    background: var(--shade);
  }
  .editor:focus-within {
    outline: 2px solid var(--accent);
  }
  pre {
    padding: 8px;
    color: var(--soft);
    text-align: right;
  }
  textarea {
    flex: 1;
    min-width: 0;
    margin: 0;
    padding: 8px 12px;
    border: 0;
    outline: 0;
    background: var(--paper);
    color: inherit;
    resize: none;
  }
  .note {
    margin-bottom: 4px;
  }
  .quiet {
    min-height: 0;
    padding: 0;
    text-decoration: underline;
  }
</style>
