<!-- A row of key figures, each a link to the screen that has the details. -->
<script module lang="ts">
  export interface Tile {
    name: string;
    value: string;
    note: string;
    screen: string;
  }
</script>

<script lang="ts">
  import { href } from '../lib/route.svelte.js';

  let { tiles }: { tiles: Tile[] } = $props();
</script>

<ul>
  {#each tiles as { name, value, note, screen } (name)}
    <li><a href={href({}, screen)}><small>{name}</small><b>{value}</b><small>{note}</small></a></li>
  {/each}
</ul>

<style>
  ul {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(140px, 1fr));
    gap: 12px 0;
    margin-top: 24px;
  }
  a {
    display: block;
    height: 100%;
    padding: 0 12px;
    border-left: 1px solid var(--line);
    color: inherit;
    text-decoration: none;
  }
  a:hover b {
    color: var(--accent);
  }
  b {
    font-size: 17px;
    line-height: 28px;
  }
  @container (width < 760px) {
    b {
      font-size: 14px;
      line-height: 20px;
    }
  }
</style>
