<script>
  let { text } = $props();
</script>

<code>{text}</code>

<style>
  code {
    display: inline-block;
    max-width: 100%;
    padding: 2px 8px;
    border: 1px solid var(--line);
    border-radius: 6px;
    background: var(--paper);
    color: var(--ink);
    user-select: all;
  }
  code::before {
    content: '$ ' / '';
    color: var(--soft);
  }
</style>
