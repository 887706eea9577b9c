/** Starts the component `problems`. Every node measures its own problems, and one keeps the site's list. */

import type { Problem } from '../../base/problems/problem.ts';
import { reportedBy, withoutLog } from '../../base/problems/problem.ts';
import { repeat } from '../../base/repeat.ts';
import { within } from '../../base/within.ts';
import { jsonAnswer } from '../../kubernetes/apiserver/http/plain-answers.ts';
import type { ControllerContext } from '../../kubernetes/client/controller-context.ts';
import type { ComponentContext, RunningComponent } from '../component.ts';
import { Latest } from '../runner/latest.ts';
import type { Workloads } from './application-problems.ts';
import { Delays } from './delays.ts';
import { followWorkloads } from './follow-workloads.ts';
import { readListRecord, SiteList } from './keep-list.ts';
import { methods } from './methods.ts';
import { observeWorkloads, offlineMembers } from './observed-workloads.ts';
import { askProblems } from './sources.ts';

declare module '../component.ts' {
  interface UsableComponents {
    readonly problems: RunningProblems;
  }
}

interface RunningProblems extends RunningComponent {
  /** Returns the problems that have lasted for their delays. Those of the site's list come first. */
  readonly due: (limitMilliseconds: number) => Promise<readonly Problem[]>;
  /** Whether a problem of this node has lasted for its delay. */
  readonly isDue: (problem: Problem) => boolean;
}

const tickMilliseconds = 15_000;
/** The last list counts for this long, which covers a change of its keeper. */
const keptMilliseconds = 60_000;

export function start(context: ComponentContext): RunningProblems {
  const { clock, signal, nodeProblems } = context;
  const delays = new Delays(clock);
  const terms = new Latest<{ readonly signal: AbortSignal; readonly list: SiteList }>();
  const ownList = () => terms.value?.list.problems ?? null;
  const readList = followList(context, ownList);
  const due = async (limitMilliseconds: number) => [
    ...(await readList(limitMilliseconds)),
    ...delays.look(nodeProblems()),
  ];
  // On a slow machine, `trivet status` cannot wait for the list, and gets the one from this loop.
  void repeat(
    { clock, signal, everyMilliseconds: tickMilliseconds, waitsFirst: true },
    async () => void (await due(0)),
  );
  return {
    due,
    isDue: (problem) =>
      delays.sightings.get(reportedBy(context.nodeName() ?? '', problem).key)?.isDue === true,
    lead: (term) => {
      const list = new SiteList({ ...context, client: term.client, workloads: lazyWorkloads(term, context) });
      terms.set({ signal: term.signal, list });
      void list.run(term);
    },
    methods: methods.serve({
      'status.singlePoints': async () => (await import('./read-points.ts')).readSinglePoints(context),
    }),
    pages: {
      'node-problems': () => jsonAnswer(200, nodeProblems().map(withoutLog)),
      'site-problems': () => jsonAnswer(200, ownList() ?? {}),
    },
  };
}

/** A new leader first replaces the pods of a lost node, which further informers would delay. */
function lazyWorkloads(
  term: ControllerContext,
  { clock, members }: ComponentContext,
): () => Workloads | null {
  let read: (() => Workloads | null) | undefined;
  return () => {
    read ??= followWorkloads(term);
    const all = read();
    return all && observeWorkloads(all, { now: clock.wallNow(), offline: offlineMembers(members) });
  };
}

function followList(context: ComponentContext, ownList: () => readonly Problem[] | null) {
  const { client, clock, serving, members } = context;
  let last = { at: 0, problems: [] as readonly Problem[] };
  let reading: Promise<void> | null = null;
  const ask = async (): Promise<readonly Problem[] | null> => {
    if (serving.obstacle !== null) return null;
    const { keeper } = await readListRecord(client);
    if (keeper === '') return [];
    return members.isOnline(keeper)
      ? await within(tickMilliseconds, askProblems(context, keeper, 'site-problems'))
      : null;
  };
  const refresh = async (): Promise<void> => {
    const problems = await (ownList() ?? ask().catch(() => null));
    if (problems !== null) last = { at: clock.now(), problems };
    reading = null;
  };
  return async (limitMilliseconds: number): Promise<readonly Problem[]> => {
    reading ??= refresh();
    await within(limitMilliseconds, reading);
    return clock.now() - last.at < keptMilliseconds ? last.problems : [];
  };
}
