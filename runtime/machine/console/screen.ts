/**
 * Writes the status screen as plain lines: first the summary for the people at the site, then the machine's
 * name, addresses and cluster for operators. Important entries come first, because lines that do not fit are
 * left out at the end. Pure.
 */
import type { ClusterStatus, EnrolmentAnswer, SystemStatus } from '../../admin/protocol.ts';
import { redactProblem, sentencesOf } from '../../base/problems/problem.ts';
import type { ConsoleFacts } from './facts.ts';
import { summarize } from './summary.ts';

export interface ScreenSize {
  readonly columns: number;
  readonly rows: number;
}

/** The width of the labels, as in `trivet status`. */
export const labelColumns = 11;

/** Returns at most `rows` lines of at most `columns` printable ASCII characters. */
export function renderScreen(facts: ConsoleFacts, { columns, rows }: ScreenSize): string[] {
  const lines = [...summaryEntries(facts), ['', ''] as const, ...entriesOf(facts)].flatMap(([label, text]) =>
    wrapEntry(label, plain(text), columns),
  );
  if (lines.length <= rows) return lines;
  const left = `${' '.repeat(labelColumns)}... ${lines.length - rows + 1} more lines: trivet status`;
  return [...lines.slice(0, rows - 1), left.slice(0, columns)];
}

/** An entry without a label begins in the first column. */
type Entry = readonly [label: string, text: string];

/** The last answer of a silent agent says nothing about the present. */
function summaryEntries({ status, silence, site, uplink: link }: ConsoleFacts): Entry[] {
  const present = silence === null ? status : null;
  const { headline, advice, code, application, uplink, backup } = summarize({
    status: present,
    site,
    uplink: link,
  });
  const entries: Entry[] = [
    ['', headline],
    ['to do', advice && `${advice}${code && ` (Code: ${code})`}`],
    ['app', application ? [application.state, ...application.addresses].filter(Boolean).join(', ') : ''],
    ['uplink', uplink],
    ['backup', backup ?? ''],
    ['phone', (present && site?.pageUrl) ?? ''],
  ];
  return entries.filter(([, text]) => text !== '');
}

function entriesOf(facts: ConsoleFacts): Entry[] {
  const { status, silence, hostName } = facts;
  const system = status?.system ?? null;
  const head: Entry[] = [
    ['system', system === null ? 'Trivet' : describeSystem(system)],
    ['name', status === null ? hostName : `${status.self.name}${status.self.id && ` (${status.self.id})`}`],
    ...(status?.self.fingerprint === undefined ? [] : [['key', inGroups(status.self.fingerprint)] as const]),
    ['addresses', facts.addresses.map(({ name, address }) => `${name} ${address}`).join(', ') || 'none yet'],
  ];
  const agent: Entry = ['agent', silence === null ? 'answers' : describeSilence(silence, status !== null)];
  return [...head, agent, ...(status === null ? [] : clusterEntries(status, facts.enrolment))];
}

function describeSilence(
  { since, reason }: NonNullable<ConsoleFacts['silence']>,
  hasAnswered: boolean,
): string {
  const before = hasAnswered ? 'Below is its last answer.' : 'There was no answer before.';
  return `has not answered since ${timeOf(since)} (${reason}). ${before}`;
}

function clusterEntries(status: ClusterStatus, enrolment: EnrolmentAnswer | null): Entry[] {
  const { clusterName, clusterId, nodes, reason, warnings, problems = [], system } = status;
  const isIn = status.self.state === 'member';
  const isAlone = isIn && nodes.length === 1 && status.leader !== null && (status.expectedNodes ?? 1) === 1;
  // Passers-by can read the screen, and some problems quote the values of a Secret.
  const redacted = new Map(problems.map((one) => [sentencesOf(one), sentencesOf(redactProblem(one))]));
  const online = nodes.filter((node) => node.online).length;
  return [
    ['cluster', `${clusterName}${clusterId === null ? '' : ` (${clusterId})`}`],
    ['role', describeRole(status)],
    ['health', isAlone ? 'a single machine, as intended' : describeAvailability(status)],
    ...(reason === null || (isAlone && !status.refusal)
      ? []
      : [[isIn ? 'reason' : 'waits for', reason] as const]),
    ...(isIn ? [['nodes', `${online} of ${nodes.length} online`] as const] : []),
    ...(enrolment === null ? [] : [['enrolment', describeEnrolment(enrolment)] as const]),
    ...(system?.lastUpdate ? [['update', system.lastUpdate.message] as const] : []),
    ...(system?.problem ? [['problem', system.problem] as const] : []),
    ...warnings.map((warning) => ['warning', redacted.get(warning) ?? warning] as const),
  ];
}

function describeAvailability({ highAvailability, survives }: ClusterStatus): string {
  const survival = `survives the loss of ${survives} node${survives === 1 ? '' : 's'}`;
  return highAvailability ? `highly available, ${survival}` : 'not highly available';
}

const trials = {
  good: 'good',
  trial: 'on trial',
  unknown: 'unknown whether it has passed its trial',
} as const;

function describeSystem({ name, version, slot, state, keys }: SystemStatus): string {
  const signed = keys === 'development' ? ', development keys' : '';
  return `Trivet ${version} (${name}), slot ${slot ?? '?'}, ${trials[state]}${signed}`;
}

function describeRole({ self, nodes, leader }: ClusterStatus): string {
  switch (self.state) {
    case 'waiting':
      return 'none: the configuration of this machine names no cluster';
    case 'blank':
      return 'none: this machine is not a member yet';
    case 'removed':
      return 'none: this machine was removed from its cluster';
    case 'copy':
      return 'none: another machine has the same identity';
    case 'member': {
      const role = nodes.find(({ id }) => id === self.id)?.role;
      return `member${role === undefined ? '' : `, ${role}`}${leader === self.id ? ', leads the cluster' : ''}`;
    }
  }
}

function describeEnrolment({ closed, admitted, applicants }: EnrolmentAnswer): string {
  const waiting = applicants.filter(({ approved }) => !approved).length;
  const who =
    waiting === 0
      ? ''
      : `; ${waiting} machine${waiting === 1 ? ' waits' : 's wait'} for approval (trivet nodes)`;
  return `${closed === null ? `open, ${admitted} admitted` : `closed, because ${closed}`}${who}`;
}

/** Formats a time in UTC. It comes from this machine's clock, which may be wrong. */
function timeOf(date: Date): string {
  return `${date.toISOString().slice(0, 19).replace('T', ' ')} UTC`;
}

function inGroups(digits: string): string {
  return digits.match(/.{1,16}/g)?.join(' ') ?? '';
}

/**
 * Replaces characters that could control the terminal, and all non-ASCII characters, because some consoles
 * cannot show them.
 */
function plain(text: string): string {
  return text
    .replaceAll(/[‘’]/g, "'")
    .replaceAll(/[“”]/g, '"')
    .replaceAll('…', '...')
    .replaceAll(/[–—]/g, '-')
    .replaceAll(/[^\x20-\x7e]+/g, '?');
}

/** Wraps the text between words. A word that is longer than a line is split. */
function wrapEntry(label: string, text: string, columns: number): string[] {
  const indent = label === '' ? 0 : labelColumns;
  const width = Math.max(1, columns - indent);
  const lines: string[] = [];
  let line = '';
  for (let word of text.split(' ')) {
    if (line !== '' && line.length + 1 + word.length > width) {
      lines.push(line);
      line = '';
    }
    for (; word.length > width; word = word.slice(width)) lines.push(word.slice(0, width));
    line = line === '' ? word : `${line} ${word}`;
  }
  return [...lines, line].map((each, i) =>
    `${(i === 0 && label !== '' ? `${label}:` : '').padEnd(indent)}${each}`.slice(0, columns).trimEnd(),
  );
}
