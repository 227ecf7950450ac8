// Joins each service that the daemon names with its resources. The daemon decides its state.
import type { Mend, NamedService, Status, Volume } from './api.ts';
import { list } from './format.js';
import { shown } from './labels.ts';
import type { ResourceView } from './resources.ts';

export interface ServiceView {
  name: string;
  /** Its state in words, such as "at risk". */
  state: string;
  /** The shape and colour of the state: a name that Mark.svelte knows. */
  mark: string;
  /** Whether clients get all of it, with or without a spare. */
  isServed: boolean;
  /** The nodes at which its clients arrive. */
  on: string[];
  /** The state and the nodes in one phrase. */
  text: string;
  reason?: string;
  remedy?: string;
  fix?: Mend;
  needsAction?: boolean;

  main: ResourceView;
  /** Its virtual IPs, except those that are inside the main resource. */
  addresses: ResourceView[];
  /** The mirrors and mounts of its volumes, except the main resource. */
  storage: ResourceView[];
  volumes: Volume[];
  /** The main resource, followed by the addresses and the storage. */
  resources: ResourceView[];
  /** The IDs of all its resources and their members. */
  ids: string[];
  madeOf: string;
}

function composedOf(resources: ResourceView[], volumes: Volume[] = []) {
  const [main, ...others] = resources;
  const addresses = others.filter((resource) => !resource.volume);
  const storage = others.filter((resource) => resource.volume);
  const primitives = [main, ...addresses].flatMap((resource) => resource.primitives.map((primitive) => primitive.id));
  const madeOf = addresses.length ? list(primitives) : main.madeOf;
  const ids = resources.flatMap((resource) => resource.names);
  return { main, addresses, storage, volumes, resources, madeOf, ids };
}

function fromNamed(service: NamedService, resources: ResourceView[], volumes?: Volume[]): ServiceView {
  const { name, on = [], reason, remedy, fix, needs_action: needsAction } = service;
  const { word: state, mark } = shown(service);
  return {
    name,
    state,
    mark,
    isServed: on.length > 0 && !needsAction,
    on,
    text: [on.length ? `${state} on ${list(on)}` : state, ...resources[0].remarks].join(', '),
    reason,
    remedy,
    fix,
    needsAction,
    ...composedOf(resources, volumes),
  };
}

/** A node of 0.7 names no services. Its forecasts and its history have one entry for each resource, too. */
function fromResource(resource: ResourceView): ServiceView {
  const { id, health, mark, on, text, unserved } = resource;
  const isServed = on.length > 0 && health !== 'down';
  return { name: id, state: health, mark, isServed, on, text, reason: unserved, ...composedOf([resource]) };
}

export function servicesOf(status: Status, resources: ResourceView[]): ServiceView[] {
  if (!status.named_services) return resources.map(fromResource);
  const byID = new Map(resources.map((resource) => [resource.id, resource]));
  return status.named_services.map((service) => {
    const own = service.resources.map((id) => byID.get(id)!);
    const volumes = status.volumes?.filter(({ id }) => service.volumes?.includes(id));
    return fromNamed(service, own, volumes);
  });
}

/** Sorts the services that need attention first. */
export const urgency = ({ mark }: ServiceView) => ({ bad: 0, unknown: 0, warn: 1 })[mark] ?? 2;

/**
 * Returns the mark of a service on a node. That of the main resource comes before those of its addresses.
 * A node that has only its volume does not serve it.
 */
export function placeOf({ main, addresses, storage }: ServiceView, node: string) {
  const first = (resources: ResourceView[]) => resources.map((resource) => resource.places.get(node)).find(Boolean);
  const ofStorage = first(storage);
  return first([main, ...addresses]) ?? (ofStorage === 'ok' ? 'copy' : ofStorage);
}

/** Returns the virtual IPs of a service that a node holds, apart from those inside its main resource. */
export const addressesOn = (service: ServiceView, node: string) =>
  service.addresses.filter((ip) => ip.on.includes(node)).map((ip) => ip.address ?? ip.id);
