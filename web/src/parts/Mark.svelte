<!-- A state, told by shape as well as by colour. It needs a label unless the text beside it says the same. -->
<script>
  let { is, label = undefined, size = 10 } = $props();

  const disc = 'M6 1a5 5 0 1 0 0 10A5 5 0 1 0 6 1';
  const square = 'M1.5 1.5h9v9h-9z';
  const shapes = {
    warn: 'M6 1.5l5 9H1z',
    bad: square,
    unknown: square,
    next: 'M1 6h10M7 2l4 4-4 4',
    dot: 'M5.5 5.5h1v1h-1z',
  };
</script>

<svg class={is} width={size} height={size} viewBox="0 0 12 12" role="img" aria-label={label} aria-hidden={!label}>
  <path d={shapes[is] ?? disc} />
  {#if is === 'copy'}<path d="M6 1a5 5 0 0 0 0 10z" fill="currentColor" />{/if}
</svg>

<style>
  svg {
    flex: none;
    margin-right: 2px;
    color: var(--soft);
    fill: none;
    stroke: currentColor;
    stroke-width: 1.5;
    stroke-linejoin: round;
  }
  .ok {
    color: var(--ok);
    fill: currentColor;
  }
  .warn {
    color: var(--warn-mark);
    fill: currentColor;
  }
  .bad {
    color: var(--bad);
    fill: currentColor;
  }
  .unknown {
    color: var(--bad);
    stroke-dasharray: 2.5 2;
  }
  .busy,
  .stopping {
    color: var(--accent);
    stroke-dasharray: 22 10;
  }
</style>
