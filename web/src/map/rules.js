// The constraints of a configuration, each as a sentence and as the arrows that it draws.

const must = (score) => /inf/i.test(score ?? 'inf');
const against = (score) => score?.startsWith('-');
const inSets = (rule) => rule.sets?.flatMap((set) => set.resources ?? []) ?? [];
const inRole = (name, role) => (role ? `${name} (${role.toLowerCase()})` : name);

/** The pairs that follow each other in a rule's sets. Members of a set that is not sequential stand side by side. */
function neighbours(rule) {
  const steps = rule.sets.flatMap(({ resources = [], sequential }) =>
    sequential === 'false' ? [resources] : resources.map((r) => [r]),
  );
  return steps.slice(1).flatMap((step, i) => step.flatMap((to) => steps[i].map((from) => [from, to])));
}

function colocation(rule) {
  const label = (must(rule.score) ? '' : 'rather ') + (against(rule.score) ? 'apart from' : 'with');
  if (rule.sets) return { label, arrows: neighbours(rule), text: `${inSets(rule).join(', ')} run ${label} each other` };
  return {
    label,
    arrows: [[rule.resource, rule.with]],
    text: `${inRole(rule.resource, rule.role)} runs ${label} ${inRole(rule.with, rule.with_role)}`,
  };
}

function order(rule) {
  const kind = rule.kind ? ` (${rule.kind.toLowerCase()})` : '';
  const first = rule.first_action ?? 'start';
  const pairs = rule.sets ? neighbours(rule) : [[rule.first, rule.then]];
  const text = rule.sets
    ? `in order: ${inSets(rule).join(', ')}`
    : `${first} ${rule.first}, then ${rule.then_action ?? first} ${rule.then}`;
  return { label: 'after', arrows: pairs.map((pair) => pair.toReversed()), text: text + kind };
}

function location(rule) {
  const who = inRole(rule.resource ?? rule.pattern ?? inSets(rule).join(', '), rule.role);
  const verb = !against(rule.score) ? 'prefers' : must(rule.score) ? 'never runs on' : 'avoids';
  return { arrows: [], text: rule.node ? `${who} ${verb} ${rule.node}` : `${who} is placed by a condition` };
}

export function rulesOf(config) {
  const read = (rules, how) => rules?.map((rule) => ({ id: rule.id, ...how(rule) })) ?? [];
  return [...read(config.colocations, colocation), ...read(config.orders, order), ...read(config.locations, location)];
}
