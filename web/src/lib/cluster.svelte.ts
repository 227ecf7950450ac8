// What all screens share: the services of the status, the health status, and the forecast.
import { createContext } from 'svelte';
import type { Readiness, Verdict } from './api.ts';
import { healthOf, risksOf } from './health.ts';
import { live } from './live.svelte.js';
import { Query } from './query.svelte.js';
import { resourcesOf, type ResourceView } from './resources.ts';
import { found } from './route.svelte.js';
import { servicesOf, urgency, type ServiceView } from './services.ts';
import { worstFirst } from './words.js';

export const [useCluster, shareCluster] = createContext<Cluster>();

function searchTerms({ names, on, primitives, checks }: ResourceView) {
  return [...names, ...on, ...primitives.flatMap((p) => p.address ?? []), ...checks.map((check) => check.name)];
}

/** Returns the services that match the search. In a long list those with problems come first. */
function matching(all: ServiceView[]) {
  const services = all.filter((service) => found(...service.resources.flatMap(searchTerms)));
  return services.length > 12 ? services.sort((a, b) => urgency(a) - urgency(b)) : services;
}

export class Cluster {
  /** The top-level resources, which orders name. */
  resources = $derived(resourcesOf(live.status));
  services = $derived(servicesOf(live.status, this.resources));

  /** No service needs quorum or fencing. */
  stateless = $derived(this.resources.length > 0 && this.resources.every((r) => r.stateless));
  /** Why no service needs fencing; empty if one does. */
  unfenced = $derived(
    this.stateless ? 'all services are stateless' : live.status.fencing_optional ? 'databases use promote_after' : '',
  );

  shown = $derived(matching(this.services));

  links = $derived(
    Array.from({ length: Math.max(0, ...live.status.nodes.map((n) => n.addresses?.length ?? 0)) }, (_, i) => i + 1),
  );

  verdict = new Query<Verdict>(() => '/v1/verdict', { every: 5000, pause: 200 });
  readiness = new Query<Readiness>(() => '/v1/readiness?named=1');

  health = $derived(healthOf(live.status, this.services));
  risks = $derived(risksOf(this.verdict.data));

  /** The forecast, if there is one. */
  report = $derived(this.readiness.data?.unknown ? undefined : this.readiness.data);

  #forecasts = $derived(new Map(this.report?.services?.map((s) => [s.id, s])));
  #singles = $derived(new Map(this.report?.singles?.map((s) => [s.faults[0], s])));

  /** Finds a service by its name, or by the ID of any of its parts. */
  service = (id: string) => this.services.find((s) => s.ids.includes(id));
  scenario = (fault: string) => this.#singles.get(fault);
  fencePath = (node: string) => this.readiness.data?.fencing?.find((f) => f.node === node);
  deafOn = (link: number) => this.readiness.data?.links?.find((l) => l.link === link)?.down ?? [];

  /** Returns the forecast for a running service, unless the service has moved since it was made. */
  forecast(service: ServiceView) {
    const forecast = this.#forecasts.get(service.name);
    const nodes = String(forecast?.on?.toSorted());
    const isCurrent = [service, ...service.resources].some(({ on }) => String(on.toSorted()) === nodes);
    if (service.on.length && isCurrent) return forecast;
  }

  /** Returns what a failure would do to a service, if that is known. */
  effect(fault: string, service: ServiceView) {
    const scenario = this.scenario(fault);
    if (!scenario || !this.forecast(service)) return;
    return scenario.effects?.find((e) => e.service === service.name) ?? { outcome: 'stays' };
  }

  worst(faults: string[], service: ServiceView) {
    return faults.map((fault) => this.effect(fault, service)).sort(worstFirst)[0];
  }
}
