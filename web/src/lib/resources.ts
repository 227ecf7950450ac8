// Joins what the status reports about each top-level resource. The daemon decides its health; this only arranges it.
import type { Backend, CheckStatus, Database, Failure, Resource, ServiceStatus, Status } from './api.ts';
import { list } from './format.js';
import { levelMark } from './words.js';

export interface ResourceView extends Omit<Resource, 'on'> {
  health: string;
  /** The shape and colour of the health: a name that Mark.svelte knows. */
  mark: string;
  /** What the health does not tell, such as "in maintenance". */
  remarks: string[];
  /** The health and the nodes in one phrase. */
  text: string;
  on: string[];
  /** The mark on each node that has a part of the resource. */
  places: Map<string, string>;
  failures: Failure[];
  /** The IDs of the resource and of everything in it. */
  names: string[];
  primitives: Resource[];
  madeOf: string;
  movable: boolean;
  restarting: boolean;
  stateless: boolean;
  /** The instances whose health check fails. */
  unhealthy: { node: string; reason: string }[];
  /** Those of all balanced addresses in the resource. */
  backends: Backend[];
  database?: Database;
  /** The ID of the volume whose mirror or mounts it is. */
  volume?: string;
  unserved?: string;
  /** Those of all its primitives. */
  checks: CheckStatus[];
}

/** Returns the word and the mark for a resource's state and level. */
function healthOf({ state, level, stateless }: ServiceStatus) {
  // Without quorum, a node still knows whether its stateless services work.
  if (stateless && level === 'unknown' && state === 'up') return { health: state, mark: 'ok' };
  if (stateless && level === 'unknown' && state === 'degraded') return { health: state, mark: 'warn' };
  if (stateless && state === 'down') return { health: state, mark: 'bad' };
  if (stateless && level === 'failing' && state === 'unknown') return { health: 'down', mark: 'bad' };
  const health = state === 'up' && level && level !== 'ok' ? level : state;
  if (state === 'unknown' || level === 'unknown') return { health, mark: 'unknown' };
  if (level === 'ok')
    return { health, mark: { stopped: 'off', stopping: 'busy', degraded: 'warn', down: 'bad' }[state] ?? 'ok' };
  return { health, mark: level ? levelMark[level] : 'dot' };
}

const partsOf = (resource: Resource): Resource[] => [resource, ...(resource.members ?? []).flatMap(partsOf)];

/** Returns the failures of some resources, including those of instances such as "db:1". */
export const failuresOf = (status: Status, ids: string[]) =>
  status.failures?.filter((failure) => ids.includes(failure.resource.split(':')[0])) ?? [];

function placeOn(node: string, service: ServiceStatus, primitives: Resource[]): string | undefined {
  const here = primitives.flatMap((p) => p.on?.filter((i) => i.node === node) ?? []);
  if (service.on?.includes(node)) return 'ok';
  if (service.maybe_on?.includes(node) || here.some((i) => i.unknown)) return 'unknown';
  if (here.some((i) => i.failed === 'check')) return 'unhealthy';
  if (here.some((i) => i.failed)) return 'bad';
  if (here.some((i) => i.stopping)) return 'stopping';
  if (service.replicas?.includes(node)) return 'copy';
  if (primitives.some((p) => p.backups?.includes(node))) return 'backup';
  if (primitives.some((p) => p.unfit?.includes(node))) return 'unfit';
  if (primitives.some((p) => p.starting_on?.includes(node))) return 'busy';
  if (here.length) return 'off';
}

/** During an upgrade the web UI may switch to a node of 0.4, which reports only resources. */
function servicesFromResources({ resources, devices }: Status): ServiceStatus[] {
  return resources
    .filter((resource) => !devices?.some((device) => device.id === resource.id))
    .map((resource) => {
      const active = partsOf(resource).flatMap((part) => part.on?.filter((i) => !i.unknown && !i.failed) ?? []);
      return { ...resource, on: [...new Set(active.map((i) => i.node))] };
    });
}

/** A node that is off may have booted unseen and run a stateless service. The page does not count on that. */
function withoutNodesOff(service: ServiceStatus, { nodes, quorate }: Status): ServiceStatus {
  if (!quorate || !service.stateless || service.state !== 'unknown' || !service.maybe_on) return service;
  const off = nodes.filter(({ state }) => state === 'offline' || state === 'fenced').map(({ name }) => name);
  const rest = service.maybe_on.filter((name) => !off.includes(name));
  return { ...service, maybe_on: rest, state: rest.length ? 'unknown' : 'down' };
}

export function resourcesOf(status: Status): ResourceView[] {
  const resources = new Map(status.resources.flatMap(partsOf).map((resource) => [resource.id, resource]));
  return (status.services ?? servicesFromResources(status)).map((reported) => {
    const service = withoutNodesOff(reported, status);
    const resource = resources.get(service.id)!;
    const parts = partsOf(resource);
    const names = parts.map((part) => part.id);
    const primitives = parts.filter((part) => part.kind === 'primitive');
    const { kind, on = [], stopped_members: stopped } = service;
    const { health, mark } = healthOf(service);

    const places = new Map<string, string>();
    for (const { name } of status.nodes) {
      const place = placeOn(name, service, primitives);
      // The majority does not wait for a stateless instance on a lost node, so that instance is of no interest.
      const isIrrelevant = place === 'unknown' && service.stateless && status.quorate;
      if (place && !isIrrelevant) places.set(name, place);
    }
    const restarting = Boolean(status.restarts?.some((restart) => names.includes(restart.resource)));
    const remarks = restarting ? ['restarting'] : [];
    if (service.unmanaged) remarks.push(resource.maintenance ? 'in maintenance' : 'unmanaged');
    if (primitives.some((p) => p.held_outside)) remarks.push('held outside the cluster');
    for (const { id, on, migration } of primitives) {
      const name = id === service.id ? '' : `${id} `;
      if (on?.some((i) => i.paused)) remarks.push(`${name}paused`);
      if (migration) remarks.push(name + migration.summary);
    }
    if (stopped && on.length) remarks.push(`${list(stopped)} stopped`);

    return {
      ...resource,
      kind,
      health,
      mark,
      remarks,
      text: [on.length ? `${health} on ${list(on)}` : health, ...remarks].join(', '),
      on,
      places,
      failures: failuresOf(status, names),
      names,
      primitives,
      madeOf: resource.members
        ? list(primitives.map((p) => p.id))
        : [resource.agent, resource.takeover?.toUpperCase()].filter(Boolean).join(', '),
      movable: kind !== 'clone' && !resource.takeover,
      restarting,
      volume: service.volume,
      unserved: service.unserved,
      checks: primitives.flatMap((p) => p.checks ?? []),
      stateless: Boolean(service.stateless),
      unhealthy: primitives
        .flatMap((p) => p.on ?? [])
        .flatMap(({ node, unhealthy, unknown }) => (unhealthy && !unknown ? [{ node, reason: unhealthy }] : [])),
      backends: primitives.flatMap((p) => p.backends ?? []),
      database: status.databases?.find(({ id }) => id === service.id),
    };
  });
}

/** Returns a node's part in a balancer, such as "beta 50 %" or "beta draining". */
export const backendText = ({ node, state, share }: Backend) =>
  [node, state !== 'serving' && state, share > 0 && `${share} %`].filter(Boolean).join(' ');
