/** Checks each ready copy once in every interval, and stores the problems. Runs on the leading node. */
import { messageOf } from '../../../base/message-of.ts';
import { repeat } from '../../../base/repeat.ts';
import { addonSettings } from '../../../config/addons/list.ts';
import { perform } from '../../../kubernetes/client/writes.ts';
import type { ComponentContext, Term } from '../../component.ts';
import { type Copy, retentionOf, shortenedTo } from '../copies.ts';
import { applying, problemsOf, refOf } from '../objects/shared-objects.ts';
import type { RunningCopies } from '../run-copies.ts';
import { openCopy } from './ask-copy.ts';
import { CopyKeeper } from './copy-keeper.ts';

/** A copy is reported after this number of failed checks in a row. */
const maxFailures = 3;

export async function runHistory(term: Term, context: ComponentContext, running: RunningCopies) {
  const { client, clock, signal, log } = term;
  const checks = new Map<string, { readonly pod: string; readonly check: ReturnType<typeof openCheck> }>();
  const check = (copy: Copy) => {
    const [pod, key] = [copy.pod?.metadata.name ?? '', running.key()];
    if (!copy.isReady || key === null) return [];
    if (checks.get(copy.name)?.pod !== pod)
      checks.set(copy.name, { pod, check: openCheck(term, context, copy, key) });
    return checks.get(copy.name)?.check(copy) ?? [];
  };
  let stored: string | null = null;
  let rounds = 0;
  await repeat({ clock, signal }, async () => {
    const began = clock.now();
    const found = await Promise.all(running.copies().map(check));
    const problems = [...new Set([...running.problems(), ...found.flat()])];
    // Some problems show only at the second check, so a new leader keeps those of the previous one at first.
    if (rounds > 1 && problems.join() !== stored && !signal.aborted)
      stored = await perform(client, applying(problemsOf(problems))).then(
        () => problems.join(),
        (error: unknown) => {
          log.debug({ error: messageOf(error) }, 'the problems of the addon could not be stored yet');
          return null;
        },
      );
    const interval =
      rounds++ < 2 ? 5_000 : addonSettings(context.config(), 'monitoring').intervalSeconds * 1000;
    return Math.max(1_000, began + interval - clock.now());
  });
}

function openCheck(
  { client, clock, log }: Term,
  { server, config, members: { isOnline } }: ComponentContext,
  { pod, claim, node }: Copy,
  key: string,
): (copy: Copy) => Promise<readonly string[]> {
  const settings = () => addonSettings(config(), 'monitoring');
  const keeper = new CopyKeeper({
    ask: openCopy(server, { pod: pod?.metadata.name ?? '', key }),
    node: node ?? '',
    hasSender: pod?.spec?.containers?.some(({ name }) => name === 'vmagent') ?? false,
    shorten: async (days) => {
      await client.patch(refOf(claim), { kind: 'merge', body: shortenedTo(days, settings()) });
    },
    isOnline,
    clock,
  });
  const failing = `The metrics history on ${node} does not answer all queries, so graphs have gaps. See why: kubectl -n kube-system logs ${pod?.metadata.name}`;
  let failures = 0;
  return async (copy) => {
    try {
      await keeper.check(settings(), retentionOf(copy, settings()));
      failures = 0;
    } catch (error) {
      failures += 1;
      if (failures === maxFailures)
        log.warn({ copy: copy.name, error: messageOf(error) }, 'a copy of the metrics history fails');
    }
    return failures < maxFailures ? keeper.problems : [...keeper.problems, failing];
  };
}
