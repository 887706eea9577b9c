/** Lets a node report by itself when the cluster cannot do so for it. */

import { type Problem, problemOf, redactProblem, sentencesOf } from '../../base/problems/problem.ts';
import { retry } from '../../base/repeat.ts';
import type { ComponentContext } from '../component.ts';
import { statusProblems } from '../problems/status-problems.ts';
import type { LocalRecord } from './local-record.ts';
import { type Notifier, type NotifierOptions, roundMilliseconds } from './notifier.ts';

interface SelfOptions extends Pick<NotifierOptions, 'settings'> {
  readonly notifier: Notifier;
  readonly record: LocalRecord;
  /** When the node that watches the site last read this node's status, on the monotonic clock. */
  readonly watchedAt: () => number;
}

const unwatchedMilliseconds = 300_000;

export async function watchSelf(context: ComponentContext, options: SelfOptions): Promise<void> {
  const { clock, signal, members } = context;
  const { notifier, record, settings, watchedAt } = options;
  let leaderlessAt = clock.now();
  await retry({ clock, signal, everyMilliseconds: () => roundMilliseconds(settings()) }, async () => {
    // A removed machine no longer speaks for the site.
    if (members.ownRole() === 'refused') return await record.erase().then(() => true);
    const hasLeader = members.known() !== null;
    if (!hasLeader) leaderlessAt = clock.now();
    const isWatched = clock.now() - Math.max(watchedAt(), leaderlessAt) < unwatchedMilliseconds;
    const problems = hasLeader && isWatched ? [] : await ownProblems(context, isWatched);
    await notifier.step({ problems, isHeld: () => false });
    await record.keepAlerts(notifier);
    await record.readSecrets();
    return false;
  });
}

async function ownProblems(context: ComponentContext, isWatched: boolean): Promise<readonly Problem[]> {
  const status = await context.status();
  const { name } = status.self;
  const unwatched = problemOf('MachineUnwatched', `Node ${name}`, {
    key: `MachineUnwatched/${name}`,
    title: `No node reads the status of ${name}, so its problems cause no alerts.`,
    advice: 'Check that the nodes reach each other at the port of the Kubernetes API.',
    command: 'trivet status',
    nodes: [name],
  });
  const all = statusProblems(status, []);
  const warnings = all.filter(({ kind }) => kind === 'StatusWarning' || kind === 'UnplannedRestart');
  const problem = all.find(({ kind }) => kind === 'NoQuorum') ?? (isWatched ? null : unwatched);
  return problem === null
    ? []
    : [{ ...problem, advice: [problem.advice, ...warnings.map(redactProblem).map(sentencesOf)].join(' ') }];
}
