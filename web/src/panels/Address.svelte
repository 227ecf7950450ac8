<!-- A virtual IP of a service, with the orders that concern it alone. -->
<script lang="ts">
  import type { ResourceView } from '../lib/resources.ts';
  import type { ServiceView } from '../lib/services.ts';
  import Mark from '../parts/Mark.svelte';
  import Name from '../parts/Name.svelte';
  import Failures from './Failures.svelte';
  import ResourceOrders from './ResourceOrders.svelte';
  import Why from './Why.svelte';

  let { address, service }: { address: ResourceView; service: ServiceView } = $props();
</script>

<p><Mark is={address.mark} /> {address.text}<small>{address.madeOf}</small></p>
<p>{address.address ?? 'It'} is a virtual IP of <Name kind="service" name={service.name} />.</p>
{#if address.unserved}<p class="bad">Its clients are not served: {address.unserved}.</p>{/if}
<ResourceOrders target={address} />
<Failures resource={address.id} failures={address.failures} />
<Why resource={address.id} />
