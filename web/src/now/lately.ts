// Chooses the events of the first screen. The timeline has all of them, with their whole text.
import type { Event, Status } from '../lib/api.ts';

const MOST_EVENTS = 9;

function isNotable({ severity, kind, stage }: Event) {
  const isBookkeeping = ['transition', 'access'].includes(kind) || stage === 'detect' || stage === 'elect';
  return severity !== 'info' || !isBookkeeping;
}

/** Tells whether an event is one step of a move or a recovery, such as the start of an instance. */
function isStep({ severity, stage, details, text }: Event) {
  if (stage === 'revoke') return true;
  if (severity !== 'info') return false;
  if (details?.operation) return ['start', 'stop', 'promote', 'demote'].includes(details.operation);
  // Events from before format 9 name their operation only in the text.
  return /^\S+ (started|stopped) on \S+$/.test(text);
}

const isRoutine = (event?: Event) => event !== undefined && (event.kind === 'service' || isStep(event));

/** Leaves out the list if several blocks were changed. The screen Changes shows them. */
const shortened = (event: Event) => ({
  ...event,
  text: event.text.replace(/^(configuration changed by .*?): .*, .*/s, '$1'),
});

function summary(run: Event[]): Event {
  const last = run[run.length - 1];
  return { ...last, text: `${last.text}, after ${run.length - 1} more such events` };
}

/** Returns the last events worth a look. Many routine ones in a row become one line, so that their cause stays in sight. */
export function lately(events: Event[], status: Status): Event[] {
  // A node that names services reports each move as one event, so the steps of a move add nothing.
  const isShown = (event: Event) => isNotable(event) && !(status.named_services && isStep(event));
  const runs: Event[][] = [];
  for (const event of events.filter(isShown)) {
    const run = runs.at(-1);
    if (run && isRoutine(event) && isRoutine(run[0])) run.push(event);
    else runs.push([event]);
  }
  return runs
    .flatMap((run) => (run.length > 3 ? summary(run) : run))
    .slice(-MOST_EVENTS)
    .map(shortened);
}
