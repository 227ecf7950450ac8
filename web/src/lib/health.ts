// Sorts the daemon's problems into facts and forecasts. The daemon decides every level.
import type { Warning, Status, Trouble, Verdict } from './api.ts';

export interface Health {
  level?: string;
  problems: Warning[];
}

// The all-clear has the level of any minor problems beside it.
const isProblem = ({ code, level }: Trouble) => level !== 'ok' && code !== 'ready' && code !== 'unknown';

function problemsOf(verdict: Verdict | undefined, forecast: boolean): Warning[] {
  return (verdict ? [verdict, ...(verdict.others ?? [])] : [])
    .filter((entry) => isProblem(entry) && Boolean(entry.forecast) === forecast)
    .map(({ level, text, detail, mend }) => ({ level, text, hint: detail, fix: mend }));
}

/** Returns what is wrong now. A node of 0.4, which the web UI may use during an upgrade, has only the verdict. */
export function healthOf(status: Status, verdict?: Verdict): Health {
  if (status.level) return { level: status.level, problems: status.problems ?? [] };
  return { level: verdict?.level, problems: problemsOf(verdict, false) };
}

/** Returns what would go wrong after a failure. */
export const risksOf = (verdict?: Verdict) => problemsOf(verdict, true);
