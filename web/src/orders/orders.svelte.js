// The orders of POST /v1/orders, and drills: what each is called, who may give it, and its command.
import { HOUR, MINUTE } from '../lib/format.js';
import { ask, live } from '../lib/live.svelte.js';

class Desk {
  /** The order whose dialog is open. */
  order = $state.raw();
  /** The title of the one that was just given. */
  given = $state('');
}

export const desk = new Desk();

const hold = { label: 'Ends automatically', flag: '--for', times: [30 * MINUTE, 2 * HOUR, 8 * HOUR, 24 * HOUR] };
const trial = {
  label: 'Roll back unless confirmed',
  flag: '--confirm-within',
  times: [2 * MINUTE, 5 * MINUTE, 30 * MINUTE],
};

/** A `forcible` order is previewed with its outages, which the user then has to accept. */
export function describe(order) {
  const { resource = '', node = '', ticket, revision } = order;
  // The main part of a service goes by the service's name. The command keeps its ID.
  const name = live.status.named_services?.find(({ resources }) => resources[0] === resource)?.name ?? resource;
  const isDatabase = live.status.databases?.some(({ id }) => id === resource);
  const whom = name || node || 'the cluster';
  const scope = resource ? 'resource' : node && 'node';
  return {
    move: {
      title: isDatabase ? `Switch ${name} over to ${node}` : `Move ${name} to ${node}`,
      command: `resource move ${resource} ${node}`,
      means: isDatabase
        ? `The switchover makes the replica on ${node} the primary, and loses no commit. Clients have to reconnect.`
        : 'It stays there until it has to leave, or you move it again.',
    },
    ban: {
      title: `Ban ${name} from ${node}`,
      command: `resource ban ${resource} ${node}`,
      means: 'It is refused if it would take a service down.',
      deadline: hold,
    },
    clear: {
      title: `Clear the overrides of ${name}`,
      command: `resource clear ${resource} ${node}`,
      means: `This ends its ${node ? `ban from, or move to, ${node}` : 'bans and its move'}.`,
    },
    start: { title: `Start ${name}`, command: `resource start ${resource}`, forcible: true },
    stop: {
      title: `Stop ${name}`,
      command: `resource stop ${resource}`,
      means: 'It stays stopped until an administrator starts it.',
      danger: true,
    },
    restart: {
      title: `Restart ${name}`,
      command: `resource restart ${resource}`,
      means: 'Its dependents restart too. The cluster completes the restart even if you close this page.',
    },
    unmanage: {
      title: `Unmanage ${name}`,
      command: `resource unmanage ${resource}`,
      means: 'It is still monitored, but neither started, stopped nor recovered.',
    },
    probe: {
      title: `Probe ${name}`,
      command: `resource probe ${resource}`,
      means: 'Every node checks again whether it runs there. The preview cannot know what they will find.',
    },
    manage: { title: `Manage ${name} again`, command: `resource manage ${resource}` },
    cleanup: {
      title: `Reset the fail counts of ${whom}`,
      command: `resource cleanup ${resource} ${node && `--node ${node}`}`,
      means: 'The resource may then run where it has failed. Fix the cause first.',
    },
    drill: {
      title: `Drill ${name}`,
      command: `drill ${resource}`,
      means: 'This is a real failover. Its downtime is measured and recorded.',
    },
    standby: {
      title: `Put ${node} in standby`,
      command: `node standby ${node}`,
      means: 'Its services move to other nodes. It keeps its vote.',
      deadline: hold,
    },
    online: { title: `End the standby of ${node}`, command: `node online ${node}` },
    maintenance: {
      title: `Begin maintenance of ${whom}`,
      command: scope ? `${scope} maintenance ${resource || node}` : 'maintenance on',
      means: 'Services keep running, but are neither monitored nor recovered.',
      deadline: hold,
    },
    'maintenance-off': {
      title: `End maintenance of ${whom}`,
      command: scope ? `${scope} ready ${resource || node}` : 'maintenance off',
      means: 'The preview omits manual starts and stops during the maintenance. The cluster corrects those too.',
    },
    fence: {
      title: `Fence ${node}`,
      command: `fence ${node}`,
      means: `${node} loses power at once, and boots again. This cannot be undone. If its device fails, its services stay down until you recover them manually.`,
      admin: true,
      danger: true,
    },
    'fence-confirm': {
      title: `Confirm that ${node} is off`,
      command: `fence confirm ${node}`,
      means:
        'The cluster cannot verify this. If the node is still running, its services will run twice, and data may be lost.',
      oath: `I have made sure that ${node} is off`,
      admin: true,
      danger: true,
    },
    remove: {
      title: `Remove ${node}`,
      command: `node remove ${node}`,
      means: 'It leaves the cluster permanently, and needs a new join token to return.',
      oath: `I mean to remove ${node}`,
      admin: true,
      danger: true,
    },
    'cluster-stop': {
      title: 'Stop the cluster',
      command: 'cluster stop',
      means:
        "All services stop, then all daemons and this web UI. To start again, run 'systemctl start ha' on each node.",
      oath: 'I mean to stop every service',
      admin: true,
      danger: true,
    },
    'cluster-start': { title: 'Cancel the stop of the cluster', command: 'cluster start', admin: true },
    'reboot-resume': {
      title: 'Resume the rolling reboot',
      command: 'cluster reboot --resume',
      means: 'The remaining nodes are drained and rebooted, one at a time. The preview omits those moves.',
      admin: true,
    },
    'reboot-cancel': {
      title: 'Cancel the rolling reboot',
      command: 'cluster reboot --cancel',
      means: 'An update or a reboot that has begun goes on, and its node stays drained until that ends.',
      admin: true,
    },
    'ticket-grant': {
      title: `Grant ${ticket} to this site`,
      command: `ticket grant ${ticket}`,
      means: 'If another site holds the ticket too, its resources run at both sites.',
      oath: `I have made sure that no other site holds ${ticket}`,
      admin: true,
    },
    'ticket-revoke': { title: `Revoke ${ticket}`, command: `ticket revoke ${ticket}`, admin: true, danger: true },
    'ticket-standby': {
      title: `Put ${ticket} in standby`,
      command: `ticket standby ${ticket}`,
      means: 'Its resources stop gracefully, and this site keeps the ticket.',
      admin: true,
    },
    'ticket-activate': { title: `Activate ${ticket}`, command: `ticket activate ${ticket}`, admin: true },
    apply: { title: 'Apply the change', command: 'config edit', admin: true, forcible: true, deadline: trial },
    rollback: {
      title: `Roll back to revision ${revision}`,
      command: `config rollback ${revision}`,
      admin: true,
      forcible: true,
      deadline: trial,
    },
    confirm: { title: 'Confirm the change', command: 'config confirm', admin: true },
    'take-back': { title: 'Roll back the change', command: 'config rollback', admin: true },
  }[order.do];
}

/** Tells whether the caller's role and the cluster's situation allow an order. */
export function allowed(order) {
  const kind = describe(order);
  const { quorate, stop, devices } = live.status;
  if (!kind || live.stale || !quorate || (stop && order.do !== 'cluster-start')) return false;
  const ofDevice = devices?.some((d) => d.id === order.resource);
  return live.caller?.role === 'admin' || (live.caller?.role === 'operator' && !kind.admin && !ofDevice);
}

export function preview(order) {
  if (order.do === 'drill') return ask('/v1/drills?named=1', { body: { service: order.resource, dry_run: true } });
  return ask('/v1/orders/preview?named=1', { body: order });
}

/** An order is sent once. If its answer is lost, only a person can tell whether to repeat it. */
export function give(order, consent) {
  if (order.do === 'drill') return ask('/v1/drills', { body: { service: order.resource, consent } });
  return ask('/v1/orders', { body: { ...order, consent } });
}
