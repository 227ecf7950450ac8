const notable = (e) => e.severity !== 'info' || !(['transition', 'access'].includes(e.kind) || e.stage === 'detect');
// Events from before format 9 name their operation only in the text.
const startOrStop = ({ details, text }) =>
  details?.operation ? ['start', 'stop'].includes(details.operation) : /^\S+ (started|stopped) on \S+$/.test(text);
const routine = (e) => e?.severity === 'info' && startOrStop(e);

/** The last events worth a look. Many starts and stops in a row become one line, so that their cause stays in sight. */
export function lately(events) {
  const runs = [];
  for (const event of events.filter(notable)) {
    if (routine(event) && routine(runs.at(-1)?.[0])) runs.at(-1).push(event);
    else runs.push([event]);
  }
  const sum = (run) => ({ ...run.at(-1), text: `${run.at(-1).text}, after ${run.length - 1} other starts and stops` });
  return runs.flatMap((run) => (run.length > 2 ? sum(run) : run)).slice(-9);
}
