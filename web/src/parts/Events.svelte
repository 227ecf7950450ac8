<!-- Events, the newest first. -->
<script>
  import { moment } from '../lib/format.js';
  import Mark from './Mark.svelte';
  import Some from './Some.svelte';

  let { events, first = 10, none = 'No events.' } = $props();
  const marks = { warning: 'warn', error: 'bad' };
</script>

<Some items={events.toReversed()} {first} {none}>
  {#snippet children(events)}
    <ol class="rows">
      {#each events as event}
        <li>
          <time datetime={event.time} title={event.time}>{moment(event.time)}</time>
          <Mark is={marks[event.severity] ?? 'dot'} label={marks[event.severity] && event.severity} />
          <span class="grow">{event.text}</span>
        </li>
      {/each}
    </ol>
  {/snippet}
</Some>

<style>
  ol {
    font-size: 13px;
  }
</style>
