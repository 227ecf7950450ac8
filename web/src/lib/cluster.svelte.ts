// What all screens share: the services of the status, the health status, and the forecast.
import { createContext } from 'svelte';
import type { Report, Verdict } from './api.ts';
import { healthOf, risksOf } from './health.ts';
import { live } from './live.svelte.js';
import { Query } from './query.svelte.js';
import { found } from './route.svelte.js';
import { servicesOf, urgency, withAddresses, type ServiceView } from './services.ts';
import { worstFirst } from './words.js';

export const [useCluster, shareCluster] = createContext<Cluster>();

/** Returns the services that match the search. In a long list those with problems come first. */
function matching(all: ServiceView[]) {
  const addresses = (s: ServiceView) => [...s.primitives, ...s.addresses].flatMap((p) => p.address ?? []);
  const services = all.filter((s) => found(...s.names, ...s.on, ...addresses(s), ...s.checks.map((c) => c.name)));
  return services.length > 12 ? services.sort((a, b) => urgency(a) - urgency(b)) : services;
}

export class Cluster {
  services = $derived(servicesOf(live.status));

  /** No service needs quorum or fencing. */
  stateless = $derived(this.services.length > 0 && this.services.every((s) => s.stateless));
  /** Why no service needs fencing; empty if one does. */
  unfenced = $derived(
    this.stateless ? 'all services are stateless' : live.status.fencing_optional ? 'databases use promote_after' : '',
  );

  shown = $derived(matching(this.services));

  /** The services as their clients see them: each together with its virtual IPs. */
  joined = $derived(withAddresses(this.services));
  joinedShown = $derived(matching(this.joined));

  links = $derived(
    Array.from({ length: Math.max(0, ...live.status.nodes.map((n) => n.addresses?.length ?? 0)) }, (_, i) => i + 1),
  );

  verdict = new Query<Verdict>(() => '/v1/verdict', { every: 5000, pause: 200 });
  readiness = new Query<Report>(() => '/v1/readiness');

  health = $derived(healthOf(live.status, this.verdict.data));
  risks = $derived(risksOf(this.verdict.data));

  /** The forecast, if there is one. */
  report = $derived(this.readiness.data?.unknown ? undefined : this.readiness.data);

  #forecasts = $derived(new Map(this.report?.services?.map((s) => [s.id, s])));
  #singles = $derived(new Map(this.report?.singles?.map((s) => [s.faults[0], s])));

  service = (name: string) => this.services.find((s) => s.names.includes(name));
  scenario = (fault: string) => this.#singles.get(fault);
  fencePath = (node: string) => this.readiness.data?.fencing?.find((f) => f.node === node);
  deafOn = (link: number) => this.readiness.data?.links?.find((l) => l.link === link)?.down ?? [];

  /** Returns the forecast for a running service, unless the service has moved since it was made. */
  forecast(service: ServiceView) {
    const forecast = this.#forecasts.get(service.id);
    if (service.on.length && String(forecast?.on?.toSorted()) === String(service.on.toSorted())) return forecast;
  }

  /** Returns what a failure would do to a service, if that is known. */
  effect(fault: string, service: ServiceView) {
    const scenario = this.scenario(fault);
    if (!scenario || !this.forecast(service)) return;
    return scenario.effects?.find((e) => e.service === service.id) ?? { outcome: 'stays' };
  }

  worst(faults: string[], service: ServiceView) {
    return faults.map((fault) => this.effect(fault, service)).sort(worstFirst)[0];
  }
}
