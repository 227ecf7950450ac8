<!-- The name of a service, virtual IP, node, network or device. It opens the panel about that. -->
<script>
  import { href, route } from '../lib/route.svelte.js';

  let { kind, name, label = undefined } = $props();
  const about = $derived(`${kind}:${name}`);
</script>

<a href={href({ about })} aria-current={route.params.about === about}>
  {kind === 'network' ? `link ${name}` : (label ?? name)}
</a>

<style>
  a {
    color: var(--ink);
    font-size: 14px;
    font-weight: 600;
    text-decoration-color: color-mix(in srgb, var(--control) 45%, transparent);
  }
  a:hover,
  a[aria-current='true'] {
    color: var(--accent);
    text-decoration-color: currentColor;
  }
</style>
