// Durations are in nanoseconds, as the API has them.
import { live } from './live.svelte.js';

export const MS = 1e6;
export const MINUTE = 60_000 * MS;
export const HOUR = 60 * MINUTE;

export function span(ns = 0) {
  const s = ns / 1e9;
  const two = (n, per, big, small) => `${Math.floor(n / per)} ${big}${n % per ? ` ${n % per} ${small}` : ''}`;
  if (s <= 0) return '0 s';
  if (s < 0.001) return '<1 ms';
  if (s < 0.9995) return `${Math.round(s * 1000)} ms`;
  if (s < 9.95) return `${s.toFixed(1)} s`;
  if (s < 59.5) return `${Math.round(s)} s`;
  if (s < 3600) return two(Math.round(s), 60, 'min', 's');
  return s < 86400 ? two(Math.round(s / 60), 60, 'h', 'min') : two(Math.round(s / 3600), 24, 'd', 'h');
}

/** How far a moment is from now, either way. */
export function distance(time) {
  const ms = Math.abs(live.time - new Date(time));
  return ms < 60_000 ? `${Math.round(ms / 1000)} s` : span(Math.round(ms / 60_000) * MINUTE);
}

export const clock = (time) => new Date(time).toTimeString().slice(0, 8);
export const day = (time) => new Date(time).toDateString().slice(4, 10);
export const moment = (time) => (day(time) === day(live.time) ? clock(time) : `${day(time)}, ${clock(time)}`);

export const count = (n, thing) => `${n.toLocaleString('en')} ${thing}${n === 1 ? '' : 's'}`;

/** Rounds down: 100 % is only what was never away. */
export const percent = (ratio) => `${Math.floor(ratio * 1e5) / 1e3} %`;

export function list(names, most = 4) {
  names ??= [];
  return names.length > most
    ? `${names.slice(0, most - 1).join(', ')} and ${names.length - most + 1} more`
    : names.join(', ');
}
