// How the API's terms are shown: by a mark, and in words.
import { list, span } from './format.js';

/** @type {Record<string, string>} */
export const levelMark = { ok: 'ok', degraded: 'warn', failing: 'bad' };

export const placeWords = {
  copy: 'replica',
  busy: 'starting',
  stopping: 'stopping',
  off: 'partly running',
  bad: 'failed',
  unhealthy: 'unhealthy',
  backup: 'VRRP backup',
  unfit: 'unfit as VRRP backup',
  unknown: 'may still run',
};

/** After such an effect, a service does not come back by itself, or only on an unfit node. */
export const lasting = (effect) => effect?.outcome === 'waits' || effect?.outcome === 'stops' || !!effect?.unfit;

const harm = (effect) => (lasting(effect) ? Number.MAX_VALUE : (effect.outage ?? 0));
export const worstFirst = (a, b) => harm(b) - harm(a);

export function outage(effect) {
  if (effect?.unfit) return effect.in_part ? 'some sites stop' : `to unfit ${list(effect.to)}`;
  if (lasting(effect)) return effect.outcome === 'waits' ? 'manual recovery' : 'no recovery';
  return effect?.outage ? (effect.guess ? '≈ ' : '') + span(effect.outage) : '0 s';
}

export function outcome(effect) {
  const to = list(effect.to);
  const words = {
    fewer: 'continues with fewer instances',
    restarts: `restarts on ${to}`,
    moves: `moves to ${to}`,
    waits: 'stays down',
  };
  return words[effect.outcome] ?? effect.outcome;
}

export function faultName(fault) {
  const [kind, name, link] = fault.split(':');
  return { network: `link ${name}`, cable: `link ${link} of ${name}`, store: 'the tie-breaker' }[kind] ?? name;
}

export const whatIf = (faults) => `/v1/whatif?named=1&${new URLSearchParams(faults.map((fault) => ['fail', fault]))}`;
