// Sorts the daemon's problems into facts and forecasts. The daemon decides every level and state.
import type { Warning, Status, Trouble, Verdict } from './api.ts';
import type { ServiceView } from './services.ts';
import { levelMark } from './words.js';

export interface Health {
  /** The shape and colour of the headline: a name that Mark.svelte knows. */
  mark: string;
  /** What clients get, and whether an administrator is needed. */
  headline?: string;
  /** A few words for the title of the browser's tab. */
  brief?: string;
  /** The services that need an administrator: one for each remedy. */
  needy: ServiceView[];
  problems: Warning[];
}

// The all-clear has the level of any minor problems beside it.
const isProblem = ({ code, level }: Trouble) => level !== 'ok' && code !== 'ready' && code !== 'unknown';

/** A node before 0.8 sends no headline. */
const titles: Record<string, string> = { ok: 'Healthy', degraded: 'Degraded', failing: 'Failing' };

function needyOf(services: ServiceView[]) {
  const needy = services.filter((service) => service.needsAction && service.remedy);
  return [...Map.groupBy(needy, (service) => service.remedy).values()].map(([first]) => first);
}

/** Leaves out what the headline and the remedies of the needy services report already. */
function furtherProblems(status: Status, services: ServiceView[], needy: ServiceView[]) {
  const down = new Set(
    services.filter(({ state }) => state === 'down' || state === 'unknown').flatMap((service) => service.ids),
  );
  const isPartDown = (problem: Warning) => problem.code === 'service-down' && down.has(problem.service ?? '');
  const isReason = (problem: Warning) => needy.some((s) => s.reason === problem.text && s.remedy === problem.hint);
  return (status.problems ?? [])
    .filter((problem) => !isPartDown(problem) && !isReason(problem))
    .map((problem) => ({
      ...problem,
      hint: needy.some((s) => s.remedy === problem.hint) ? undefined : problem.hint,
      fix: needy.some((s) => s.fix?.command === problem.fix?.command) ? undefined : problem.fix,
    }));
}

/** Returns what is wrong now. A node before 0.9 sends no label, so its level has to do. */
export function healthOf(status: Status, services: ServiceView[]): Health {
  const { level = '', label } = status;
  const needy = needyOf(services);
  return {
    mark: label?.level ?? levelMark[level],
    headline: status.headline ?? titles[level],
    brief: label?.word ?? level,
    needy,
    problems: status.headline ? furtherProblems(status, services, needy) : (status.problems ?? []),
  };
}

/** Returns what would go wrong after a failure. */
export function risksOf(verdict?: Verdict): Warning[] {
  return (verdict ? [verdict, ...(verdict.others ?? [])] : [])
    .filter((entry) => isProblem(entry) && entry.forecast)
    .map(({ level, text, detail, mend }) => ({ level, text, hint: detail, fix: mend }));
}
