// How the API's terms are shown: by a mark, and in words.
import { list, span } from './format.js';

export const levelMark = { ok: 'ok', degraded: 'warn', failing: 'bad' };

export function nodeState(node) {
  if (node.state === 'unclean') return { mark: 'bad', text: 'lost' };
  if (node.state === 'offline') return { mark: 'off', text: node.detached ? 'detached' : 'offline' };
  if (node.state === 'pending') return { mark: 'busy', text: 'joining' };
  if (node.maintenance) return { mark: 'warn', text: 'maintenance' };
  if (node.standby) return { mark: 'off', text: 'standby' };
  return { mark: 'ok', text: node.witness ? 'witness' : node.leader ? 'leader' : 'online' };
}

export const placeWords = {
  ok: 'runs',
  copy: 'copy',
  busy: 'starting',
  off: 'in part',
  bad: 'failed',
  unknown: 'may still run',
};

/** A service does not come back by itself from such an effect. */
export const lasting = (effect) => effect?.outcome === 'waits' || effect?.outcome === 'stops';

const harm = (effect) => (lasting(effect) ? Number.MAX_VALUE : (effect.outage ?? 0));
export const worstFirst = (a, b) => harm(b) - harm(a);

export function outage(effect) {
  if (lasting(effect)) return effect.outcome === 'waits' ? 'until you act' : 'stays away';
  return effect?.outage ? (effect.guess ? '≈ ' : '') + span(effect.outage) : '0 s';
}

export function outcome(effect) {
  const to = list(effect.to);
  const words = { fewer: 'serves on, with fewer instances', restarts: `restarts on ${to}`, moves: `moves to ${to}` };
  return words[effect.outcome] ?? effect.outcome;
}

export function faultName(fault) {
  const [kind, name, link] = fault.split(':');
  return { network: `link ${name}`, cable: `link ${link} of ${name}` }[kind] ?? name;
}

export const whatIf = (faults) => `/v1/whatif?${new URLSearchParams(faults.map((fault) => ['fail', fault]))}`;
