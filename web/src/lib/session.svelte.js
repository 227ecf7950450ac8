// The token is kept for this origin alone. A cookie would go to every port of the host, and so
// to the very services that the cluster runs there.
import { Refusal, send, storageKey } from './http.ts';

const key = storageKey('session');
const stored = () => JSON.parse(localStorage.getItem(key)) ?? { token: '', limited: '' };

export const session = $state({ ...stored(), busy: false, notice: '', refused: false });

addEventListener('storage', () => Object.assign(session, stored())); // another tab has signed in or out

export function forget(notice) {
  localStorage.removeItem(key);
  Object.assign(session, stored(), { notice, refused: false });
}

/** Signs in by an address of 'ha web', by a token, or with neither by the browser's certificate. */
export async function signIn(secret) {
  Object.assign(session, { busy: true, notice: '', refused: false });
  try {
    const code =
      secret.match(/hac_\w+/)?.[0] ?? (await send('/v1/session/code', { token: encodeURI(secret), body: {} })).code;
    const { token, limited = '' } = await send('/v1/session', { token: code, method: 'POST' });
    if (session.token) send('/v1/session', { token: session.token, method: 'DELETE' }).catch(() => {}); // it expires anyway
    localStorage.setItem(key, JSON.stringify({ token, limited }));
    Object.assign(session, stored());
  } catch (error) {
    session.notice = error instanceof Refusal ? error.message : 'This node does not respond.';
    if (!secret && error.status === 401) session.notice = 'Paste an address or a token first.';
    session.refused = Boolean(session.token); // the former session goes on
  }
  session.busy = false;
}
