// What all screens share: the status, joined with the verdict and the readiness.
import { createContext } from 'svelte';
import { list } from './format.js';
import { live } from './live.svelte.js';
import { Query } from './query.svelte.js';
import { found } from './route.svelte.js';
import { lasting, worstFirst } from './words.js';

export const [useCluster, shareCluster] = createContext();

const partsOf = (resource) => [resource, ...(resource.members ?? []).flatMap(partsOf)];

/** Returns the mark of a service on a node, or nothing where no part of it is. */
function placeOn(node, primitives, promotable) {
  const here = primitives.flatMap((p) => p.on?.filter((i) => i.node === node) ?? []);
  if (here.some((i) => i.unknown)) return 'unknown';
  if (here.some((i) => i.failed)) return 'bad';
  if (here.length >= primitives.length) return promotable && !here.some((i) => i.role === 'promoted') ? 'copy' : 'ok';
  if (primitives.some((p) => p.starting_on?.includes(node))) return 'busy';
  if (here.length) return 'off';
}

function condition(resource, on, ready) {
  const where = on.length ? `on ${list(on)}` : '';
  if (!resource.managed || resource.maintenance) {
    return { mark: 'warn', text: `${resource.maintenance ? 'in maintenance' : 'unmanaged'} ${where}`, odd: true };
  }
  if (where && ready?.state === 'serving' && ready.stuck)
    return { mark: 'bad', text: `out of reach ${where}`, odd: true };
  if (where) return { mark: ready?.state === 'serving' && lasting(ready.worst) ? 'warn' : 'ok', text: where };
  if (!live.status.quorate) return { mark: 'unknown', text: 'not known to serve', odd: true }; // others may have it
  if (ready?.state === 'stopped' || /stopped/i.test(resource.target))
    return { mark: 'off', text: 'stopped', odd: true };
  return {
    mark: 'bad',
    text: ['failed', 'blocked', 'starting'].includes(resource.state) ? resource.state : 'away',
    odd: true,
  };
}

/** Where a service is comes from the status, which is always newer than the readiness. */
function describe(resource, ready) {
  const parts = partsOf(resource);
  const primitives = parts.filter((p) => p.kind === 'primitive');
  const promotable = ready?.kind === 'promotable' || primitives.some((p) => p.state === 'promoted');
  const places = new Map(live.status.nodes.map((n) => [n.name, placeOn(n.name, primitives, promotable)]));
  const on = [...places.keys()].filter((node) => places.get(node) === 'ok');
  const madeOf = resource.members ? list(primitives.map((p) => p.id)) : resource.agent;
  const names = parts.map((p) => p.id);
  const movable = resource.kind !== 'clone' || promotable;
  return { ...resource, ...condition(resource, on, ready), names, primitives, places, on, madeOf, movable, ready };
}

const urgency = (service) => ({ bad: 0, warn: 1 })[service.mark] ?? 2;

export class Cluster {
  verdict = new Query(() => '/v1/verdict', { every: 5000, pause: 200 });
  readiness = new Query(() => '/v1/readiness');

  /** The readiness, unless nothing can be foreseen now. */
  report = $derived(this.readiness.data?.unknown ? undefined : this.readiness.data);

  services = $derived.by(() => {
    const ready = new Map(this.readiness.data?.services?.map((s) => [s.id, s]));
    const devices = new Set(live.status.devices?.map((d) => d.id));
    const serves = (resource) => partsOf(resource).some((p) => p.kind === 'primitive' && !devices.has(p.id));
    return live.status.resources.filter(serves).map((r) => describe(r, ready.get(r.id)));
  });

  /** Those that the user looks for. Of many, the troubled ones come first; a few keep their places. */
  shown = $derived.by(() => {
    const services = this.services.filter((s) => found(...s.names, ...s.on));
    return services.length > 12 ? services.sort((a, b) => urgency(a) - urgency(b)) : services;
  });

  links = $derived(
    Array.from({ length: Math.max(0, ...live.status.nodes.map((n) => n.addresses?.length ?? 0)) }, (_, i) => i + 1),
  );

  #singles = $derived(new Map(this.report?.singles?.map((s) => [s.faults[0], s])));

  service = (name) => this.services.find((s) => s.names.includes(name));
  scenario = (fault) => this.#singles.get(fault);
  fencePath = (node) => this.readiness.data?.fencing?.find((f) => f.node === node);
  deafOn = (link) => this.readiness.data?.links?.find((l) => l.link === link)?.down ?? [];

  /** What a failure does to a service; nothing if that is not worked out, or it does not serve anyway. */
  effect(fault, service) {
    const scenario = this.scenario(fault);
    if (!scenario || !service.on.length || String(service.ready?.on?.toSorted()) !== String(service.on.toSorted()))
      return;
    return scenario.effects?.find((e) => e.service === service.id) ?? { outcome: 'stays' };
  }

  worst(faults, service) {
    return faults.map((fault) => this.effect(fault, service)).sort(worstFirst)[0];
  }
}
