<script>
  import Fencing from './Fencing.svelte';
  import Quorum from './Quorum.svelte';
</script>

<h1>Fencing and quorum</h1>
<p class="soft">A service is recovered when the cluster has quorum, and its former node is known to be off.</p>
<div class="columns">
  <div><Fencing /></div>
  <div><Quorum /></div>
</div>
