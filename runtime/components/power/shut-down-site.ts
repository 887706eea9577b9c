/**
 * Answers `trivet shutdown --all`. All machines begin their usual shutdown at the same moment, so no pod is
 * moved, and nothing must be undone after the next start. A site whose battery is running out cannot wait,
 * so a machine that cannot take part is named, and does not stop the others.
 */

import type { ValidParams } from '../../admin/methods.ts';
import { AdminRefusal } from '../../admin/server.ts';
import type { MachineOutcome, SiteShutdown } from '../../admin/site-shutdown.ts';
import { stopPodsMilliseconds } from '../../admin/stop-pods.ts';
import type { Log } from '../../base/logging/log.ts';
import { within } from '../../base/within.ts';

export interface SiteOptions {
  readonly cluster: string;
  /** Switches these members off. Null only asks all members whether they could. */
  readonly tell: (names: readonly string[] | null) => Promise<readonly MachineOutcome[]>;
  /** Keeps the pods of a Node in place while its machine starts again. */
  readonly mark: (name: string) => Promise<void>;
  /** Resolves when the pods of a machine have ended. */
  readonly stopPods: (name: string) => Promise<unknown>;
  readonly log: Log;
}

/** The marks only save moves of pods, so the shutdown does not wait long for a quorum. */
const markMilliseconds = 5_000;

const explanations: Readonly<Record<MachineOutcome['state'], (names: string) => string>> = {
  ready: (names) =>
    `These machines would be switched off: ${names}. Only their power buttons start them again.`,
  off: (names) => `These machines stop their pods, and switch themselves off: ${names}.`,
  unreachable: (names) => `No answer came from ${names}. A machine that runs there stays on.`,
  unable: (names) =>
    `Trivet cannot switch off ${names}, because that needs an image of Trivet. Use poweroff there.`,
};

export async function shutDownSite(
  { cluster, tell, mark, stopPods, log }: SiteOptions,
  { confirm, isUrgent }: ValidParams<'site.shutdown'>,
): Promise<SiteShutdown> {
  if (confirm !== null && confirm !== cluster)
    throw new AdminRefusal(
      'refused',
      `This cluster is named ${cluster}: confirm with that name. Nothing was done.`,
    );
  const asked = await tell(null);
  const names = asked.flatMap(({ name, state }) => (state === 'ready' ? name : []));
  if (names.length === 0)
    throw new AdminRefusal('notPossible', `${explain(asked).join(' ')} Nothing was done.`);
  if (confirm === null) return { isDone: false, cluster, machines: asked, sentences: explain(asked) };
  log.warn({ machines: names.join(', ') }, 'the whole site is being shut down');
  await within(markMilliseconds, Promise.allSettled(names.map(mark)));
  // All machines stay on meanwhile, because the last pod still needs the quorum and its second copy.
  if (!isUrgent) await within(stopPodsMilliseconds, Promise.allSettled(names.map(stopPods)));
  const told = await tell(names);
  // A machine that has joined again after damage shares its name with its old entry.
  const machines = [...told, ...asked.filter(({ name }) => !names.includes(name))];
  return { isDone: true, cluster, machines, sentences: explain(machines) };
}

function explain(machines: readonly MachineOutcome[]): readonly string[] {
  return Object.entries(explanations).flatMap(([state, sentence]) => {
    const names = machines.filter((one) => one.state === state).map(({ name }) => name);
    return names.length === 0 ? [] : sentence(names.join(', '));
  });
}
