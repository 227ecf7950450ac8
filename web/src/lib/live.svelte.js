// Follows the cluster through one node, and goes on with another when that one falls silent or
// loses quorum.
import { Refusal, home, send, sleep, storageKey } from './http.ts';
import { forget, session } from './session.svelte.js';

const SILENCE = 5000; // a node that lives answers after 2 s
const KEPT_EVENTS = 2000;

/** 'ha web --relay' serves the page without TLS, on loopback. */
export const relayed =
  location.protocol === 'http:' && home === '/' && ['127.0.0.1', 'localhost', '[::1]'].includes(location.hostname);

class Live {
  /** @type {import('./api.ts').Status} It is set before any screen is drawn. */
  status = $state.raw();
  /** @type {import('./api.ts').Event[]} */
  events = $state.raw([]);
  caller = $state.raw();
  /** The ways to all nodes, as {node, url}. */
  origins = $state.raw(JSON.parse(localStorage.getItem(storageKey('origins'))) ?? []);
  /** The cluster's time at the last answer, in ms. */
  time = $state(0);
  /** What is shown may not be true any more. */
  stale = $state(false);
}

export const live = new Live();

let base = '';
let leaving = new AbortController();
let heardAt = Date.now();

/** Sends a request to the node that the page follows. */
export function ask(path, options) {
  return send(base + path, { token: session.token, signal: leaving.signal, ...options });
}

/** Resolves to url if the node there says yes to a path. */
export async function probe(url, path = '/v1/whoami') {
  await send(url + path, { token: session.token, patience: SILENCE });
  return url;
}

const firstToAnswer = (path) => Promise.any(['', ...live.origins.map((o) => o.url)].map((url) => probe(url, path)));

const turnTo = (url) => (base = url);

/** Gives up what was asked of a node that has fallen silent. */
function leaveFor(url) {
  if (url === base) return;
  turnTo(url);
  leaving.abort();
  leaving = new AbortController();
}

let searching;

/** Looks for a node with quorum, and tells whether there is one. */
function seekQuorum() {
  searching ??= firstToAnswer('/v1/health')
    .then(turnTo)
    .then(
      () => true,
      () => false,
    )
    .finally(() => (searching = undefined));
  return searching;
}

function take(news, afresh) {
  heardAt = Date.now();
  live.time = Date.parse(news.time);
  live.stale = false;
  if (!news.status) return;
  live.status = { ...news.status, nodes: news.status.nodes ?? [], resources: news.status.resources ?? [] };
  live.caller = news.caller;
  live.events = [...(afresh ? [] : live.events), ...(news.events ?? [])].slice(-KEPT_EVENTS);
  live.origins = relayed
    ? live.status.nodes.map((n) => ({ node: n.name, url: `/via/${n.name}` }))
    : (news.origins ?? []);
  localStorage.setItem(storageKey('origins'), JSON.stringify(live.origins));
}

async function listen(token) {
  let seen = {};
  while (token === session.token) {
    try {
      const news = await ask('/v1/news', { body: seen, patience: SILENCE });
      if (token !== session.token) return;
      const rewritten = seen.event && news.status && news.status.lineage !== live.status.lineage; // quorum was forced
      take(news, !seen.event);
      seen = rewritten ? {} : news.seen;
      if (!live.status.quorate) seekQuorum();
      if (news.status) await sleep(Math.min(1500, 150 + live.status.resources.length));
    } catch (error) {
      if (token !== session.token) return;
      live.stale = true;
      seen = {};
      // One node's word does not end a session: it may have been cut off when that began.
      if (error.status !== 401) await firstToAnswer().then(leaveFor, () => {});
      else if (!(await seekQuorum()) && token === session.token) forget('Your session has expired, or was ended.');
      await sleep(500);
    }
  }
}

/** Follows the cluster as long as token is the session's. It returns the function that tidies up. */
export function follow(token) {
  heardAt = Date.now();
  listen(token);
  const watchdog = setInterval(() => (live.stale ||= Date.now() - heardAt > SILENCE), 250); // also after a suspend
  return () => {
    clearInterval(watchdog);
    turnTo('');
    live.stale = false;
  };
}

export async function signOut() {
  try {
    await ask('/v1/session', { method: 'DELETE', patience: SILENCE });
    forget('You are signed out.');
  } catch (error) {
    const why = error instanceof Refusal ? error.message : 'no node answers';
    forget(
      `This browser has forgotten the session, but its token may still work: ${why}. ` +
        `To end it, run 'ha access revoke ${live.caller?.session ?? 'NAME'}' on a node with quorum.`,
    );
  }
}
