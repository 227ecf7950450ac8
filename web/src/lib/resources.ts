// Joins what the status reports about each top-level resource. The daemon decides its health; this only arranges it.
import type { Backend, CheckStatus, Database, Failure, Resource, ServiceStatus, Status } from './api.ts';
import { list } from './format.js';
import { shown } from './labels.ts';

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

export function resourcesOf(status: Status): ResourceView[] {
  const resources = new Map(status.resources.flatMap(partsOf).map((resource) => [resource.id, resource]));
  return (status.services ?? []).map((service) => {
    const resource = resources.get(service.id)!;
    const parts = partsOf(resource);
    const names = parts.map((part) => part.id);
    const primitives = parts.filter((part) => part.kind === 'primitive');
    const { kind, on = [], stopped_members: stopped } = service;
    const { word: health, mark } = shown(service);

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
