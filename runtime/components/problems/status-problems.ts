/** Turns what `trivet status` says on each node into one list of problems. Pure. */
import type { ClusterStatus } from '../../admin/protocol.ts';
import { bySeverity, type Problem, problemOf } from '../../base/problems/problem.ts';

/** A warning that several nodes show becomes one problem. */
export function statusProblems(own: ClusterStatus, others: readonly ClusterStatus[]): readonly Problem[] {
  const warnings = new Map<string, Problem>();
  for (const status of [own, ...others])
    for (const text of warningsOf(status)) {
      const problem = warningProblem(text, status.self.name);
      const known = warnings.get(problem.key) ?? problem;
      warnings.set(problem.key, { ...known, nodes: [...new Set([...known.nodes, status.self.name])].sort() });
    }
  return [...clusterProblems(own), ...warnings.values()].sort(bySeverity);
}

function clusterProblems({ leader, nodes, reason, self }: ClusterStatus): readonly Problem[] {
  const common = { advice: reason ?? '', command: 'trivet status' };
  if (leader === null) {
    const title = `${self.name} reaches no quorum.`;
    return [problemOf('NoQuorum', self.name, { ...common, severity: 'critical', title, nodes: [self.name] })];
  }
  const offline = nodes.filter(({ online }) => !online);
  if (offline.length > 0) return offline.map(({ name }) => offlineProblem(name, reason === null));
  if (reason === null) return [];
  // A site with one or two machines was built without high availability.
  const severity = nodes.length < 3 ? 'info' : 'warning';
  const title = 'The cluster would not survive the loss of a machine.';
  return [problemOf('NotHighlyAvailable', '', { ...common, severity, title })];
}

function offlineProblem(name: string, survivesAnother: boolean): Problem {
  const risk = survivesAnother ? '' : 'The cluster works, but would not survive another loss. ';
  return problemOf('MachineOffline', name, {
    severity: survivesAnother ? 'warning' : 'critical',
    title: `${name} is offline.`,
    advice: `${risk}Check its power and its network cable. If it is broken for good, see trivet remove-node --help.`,
    command: survivesAnother ? 'trivet status' : 'trivet status --wait-ha',
    nodes: [name],
  });
}

export function warningsOf({ warnings, system }: ClusterStatus): readonly string[] {
  const failures = [system?.lastUpdate, system?.bootLoader].flatMap((one) =>
    one?.ok === false ? one.message : [],
  );
  return [...warnings, ...failures, ...(system?.problem ? [system.problem] : [])];
}

/** Warnings are plain sentences, because that is what members of all versions send. */
function warningProblem(text: string, node: string): Problem {
  const end = /\. (?=[A-Z])/.exec(text)?.index ?? text.length;
  const fields = {
    title: text.slice(0, end + 1),
    advice: text.slice(end + 2),
    command: commandIn(text),
    nodes: [node],
  };
  // The text is from `agent/unplanned-restart.ts`. Its advice has the time of the crash.
  return /^This machine started at .* without a shutdown/.test(text)
    ? problemOf('UnplannedRestart', `${node}/${fields.advice}`, {
        ...fields,
        title: node + fields.title.slice('This machine'.length),
      })
    : problemOf('StatusWarning', withoutDetails(fields.title), fields);
}

/** Removes times, amounts and errors in brackets, which change while a problem lasts. Keeps names. */
function withoutDetails(sentence: string): string {
  return sentence
    .slice(0, 400)
    .replace(/\([^()]*\)/g, '')
    .replace(/\d{4}-\d\d-\d\d([T ][\d:.]+Z?)?/g, '#')
    .replace(/(?<=^| )(?<!port )\d[\d,]*(\.\d+)?(?!\.\d|[\d-]) ?(%|[A-Za-z]+)?/g, '#');
}

/**
 * Warnings quote what users have written. So a command is never copied from a warning, but chosen from this
 * list of harmless ones.
 */
const offeredCommands = [
  'trivet addons',
  'trivet api-keys status',
  'trivet backups',
  'trivet ca status',
  'trivet check-hardware',
  'trivet config --explain',
  'trivet image list',
  'trivet keys create',
  'trivet logs system --previous',
  'trivet logs --previous',
  'trivet logs containerd',
  'trivet logs system',
  'trivet logs',
  'trivet nodes',
  'trivet services',
  'trivet update status',
  'trivet volumes',
];

function commandIn(text: string): string {
  return offeredCommands.find((command) => text.includes(command)) ?? '';
}
