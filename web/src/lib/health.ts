// Sorts the daemon's problems into facts and forecasts. The daemon decides every level and state.
import type { Warning, Status, Trouble, Verdict } from './api.ts';
import { urgency, type ServiceView } from './services.ts';
import { levelMark } from './words.js';

export interface Health {
  /** The shape and colour of the headline: a name that Mark.svelte knows. */
  mark: string;
  /** The daemon's level, or a worse one if the state of a service calls for it. It decides the colour. */
  level?: string;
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

function problemsOf(verdict: Verdict | undefined, forecast: boolean): Warning[] {
  return (verdict ? [verdict, ...(verdict.others ?? [])] : [])
    .filter((entry) => isProblem(entry) && Boolean(entry.forecast) === forecast)
    .map(({ level, text, detail, mend }) => ({ level, text, hint: detail, fix: mend }));
}

/** A node before 0.8 sends no headline. */
const titles: Record<string, string> = { ok: 'Healthy', degraded: 'Degraded', failing: 'Failing' };

function worstLevel(level: string | undefined, services: ServiceView[]) {
  const has = (mark: string) => services.some((service) => service.mark === mark);
  if (level === 'failing' || has('bad')) return 'failing';
  return has('warn') ? 'degraded' : level;
}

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

/** Returns what is wrong now. A node of 0.4, which the web UI may use during an upgrade, has only the verdict. */
export function healthOf(status: Status, services: ServiceView[], verdict?: Verdict): Health {
  if (!status.headline) {
    const level = status.level ?? verdict?.level;
    const problems = status.level ? (status.problems ?? []) : problemsOf(verdict, false);
    return {
      mark: levelMark[level ?? ''] ?? 'off',
      level,
      headline: level && titles[level],
      brief: level,
      needy: [],
      problems,
    };
  }
  const needy = needyOf(services);
  const [worst] = services.filter((service) => service.state !== 'up').sort((a, b) => urgency(a) - urgency(b));
  const level = worstLevel(status.level, services);
  const isOnlyStopped = level === 'ok' && worst !== undefined;
  return {
    mark: isOnlyStopped ? 'off' : levelMark[level ?? ''],
    level,
    headline: status.headline,
    brief: worst ? `${worst.name} ${worst.state}` : status.level,
    needy,
    problems: furtherProblems(status, services, needy),
  };
}

/** Returns what would go wrong after a failure. */
export const risksOf = (verdict?: Verdict) => problemsOf(verdict, true);
