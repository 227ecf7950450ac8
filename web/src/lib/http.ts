import type { Answer } from './api.ts';

/** A node has refused a request. Any other error means that no node has answered. */
export class Refusal extends Error {
  status: number;
  mistakes: unknown[];

  constructor(status: number, answer: Answer) {
    super(answer.error?.Text);
    this.status = status;
    this.mistakes = answer.mistakes ?? [];
  }
}

/** A node has asked for a longer pause than the request can wait. The request had no effect. */
export class Busy extends Refusal {
  constructor(pause: number) {
    super(429, { error: { Text: `The node is busy. Try again in ${Math.ceil(pause / 1000)} s.` } });
  }
}

/** The path at which the page is served: '/', unless a proxy has put it below another. */
export const home = new URL('.', location.href).pathname;

/** Names an item of localStorage. A proxy may serve several clusters from one origin. */
export const storageKey = (name: string) => (home === '/' ? name : name + home);

interface Options {
  token?: string;
  body?: unknown;
  method?: string;
  /** The longest silence in ms. A slow connection may take longer, as long as data arrives. */
  patience?: number;
  signal?: AbortSignal;
}

/** How long one request waits for a busy node, in ms. */
const LONGEST_WAIT = 10_000;

/** The time before which a node wants no requests, by the base URL of its API. */
const pausedUntil = new Map<string, number>();

/** Returns the pause that a response asks for, in ms. Retry-After holds seconds or a date. */
function pauseAfter({ status, headers }: Response): number {
  const value = (status === 429 || status === 503) && headers.get('Retry-After');
  if (!value) return status === 429 ? 1000 : 0;
  const now = Date.parse(headers.get('Date') ?? '') || Date.now();
  return Math.max(1000, (/^\d+$/.test(value) ? 1000 * Number(value) : Date.parse(value) - now) || 0);
}

/**
 * Sends a request, but not before the node's last Retry-After has passed. It repeats the request
 * only after status 429, which guarantees that it had no effect.
 */
export async function send(url: string, options: Options = {}): Promise<any> {
  if (url.startsWith('/')) url = location.origin + home + url.slice(1);
  const node = new URL(url.split('/v1/')[0]).href;
  const deadline = performance.now() + Math.min(options.patience ?? Infinity, LONGEST_WAIT);
  for (;;) {
    const until = pausedUntil.get(node) ?? 0;
    const wait = until - performance.now();
    if (until > deadline) throw new Busy(wait);
    if (wait > 0) await sleep(wait + 500 * Math.random()); // so that browsers do not return together

    const { response, text } = await exchange(url, options);
    const pause = pauseAfter(response);
    if (pause) pausedUntil.set(node, Math.max(pausedUntil.get(node) ?? 0, performance.now() + pause));
    if (response.status === 429) continue;

    const answer = JSON.parse(text);
    if (response.ok) return answer;
    throw answer?.error ? new Refusal(response.status, answer) : new Error(response.statusText);
  }
}

async function exchange(url: string, options: Options) {
  const { token, body, method = body ? 'POST' : 'GET', patience = 60_000, signal } = options;
  const silence = new AbortController();
  let timer: number | undefined;
  const restartTimer = () => {
    clearTimeout(timer);
    timer = setTimeout(() => silence.abort(), patience);
  };
  try {
    restartTimer();
    const response = await fetch(url, {
      method,
      cache: 'no-store',
      headers: token ? { Authorization: `Bearer ${token}` } : {},
      body: JSON.stringify(body),
      signal: AbortSignal.any([silence.signal, signal ?? silence.signal]),
    });
    const reader = response.body?.pipeThrough(new TextDecoderStream()).getReader();
    let text = '';
    for (let piece; reader && !(piece = await reader.read()).done; restartTimer()) text += piece.value;
    return { response, text };
  } finally {
    clearTimeout(timer);
  }
}

export const sleep = (ms: number) => new Promise<void>((wake) => setTimeout(wake, ms));
