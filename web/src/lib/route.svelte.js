// All that the page shows is named by its address, as in #/map?about=node:beta.
import { signIn } from './session.svelte.js';

/** @type {{screen: string, params: Record<string, string | undefined>}} */
export const route = $state({ screen: 'now', params: {} });

function read() {
  if (location.hash.startsWith('#code=')) {
    signIn(location.hash);
    history.replaceState(null, '', href({}));
  }
  const [screen, query] = location.hash.slice(2).split('?');
  const params = Object.fromEntries(new URLSearchParams(query));
  route.screen = screen || 'now';
  for (const name in { ...route.params, ...params }) route.params[name] = params[name];
}

/** Returns the present address with some parameters changed. Another screen begins without the old ones. */
export function href(changes, screen) {
  const params = Object.entries({ ...(screen ? {} : route.params), ...changes }).filter(([, value]) => value);
  const query = String(new URLSearchParams(params)).replaceAll('%3A', ':');
  return `#/${screen ?? route.screen}${query && '?'}${query}`;
}

let writing;

/** Changes parameters without a step in the history. The address follows later: browsers limit how often it may change. */
export function adjust(changes) {
  Object.assign(route.params, changes);
  clearTimeout(writing);
  const before = location.hash;
  writing = setTimeout(
    () => location.hash === before && history.replaceState(null, '', href({})),
    'at' in changes ? 300 : 0,
  );
}

/** Tells whether one of the texts has what the user looks for. */
export function found(...texts) {
  const wanted = route.params.find?.trim().toLowerCase();
  return !wanted || texts.some((text) => text.toLowerCase().includes(wanted));
}

addEventListener('hashchange', read);
read();
