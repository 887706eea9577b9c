/** Loads the local copy, decides when the node starts from it, and keeps it on disk or erases it. */
import { pause } from '../../../base/clock.ts';
import { messageOf } from '../../../base/message-of.ts';
import type { NodeContext } from '../context.ts';
import type { CopyFiles } from './copy-files.ts';
import { LocalCopy } from './local-copy.ts';
import type { Quorum } from './quorum.ts';
import { recordsToSave, resourceOf } from './records.ts';

export interface KeepCopyOptions extends Pick<NodeContext, 'clock' | 'log' | 'signal'> {
  readonly files: Pick<CopyFiles, 'load' | 'save' | 'erase'>;
  /** Whether this node may have a copy on disk; null while it does not know its role. */
  readonly isWanted: () => boolean | null;
  readonly quorum: Pick<Quorum, 'isLost'>;
}

/** Changes are collected for this long, so that a busy node does not write each one. */
const everyMilliseconds = 1_000;
/**
 * After its start, the agent waits this long for a quorum. If one exists, the node should not start pods that
 * were deleted while it was off.
 */
const quorumMilliseconds = 10_000;
/** With a quorum, the agent waits this long for the API. */
const apiMilliseconds = 90_000;
/**
 * Renewed tokens are written only at this interval. Each pod renews one every hour, which would wear a card.
 */
const tokensMilliseconds = 12 * 3_600_000;

export function keepCopy(options: KeepCopyOptions) {
  const { files, isWanted, quorum, log } = options;
  const copy = new LocalCopy(isWanted() === false ? new Map() : files.load());
  const cause = () => (quorum.isLost ? 'reaches no quorum' : 'still waits for its Kubernetes API');
  let problem = '';
  let isMissing = false;
  void untilApiIsLate(options, copy).then(async (isLate) => {
    if (!isLate) return;
    isMissing = isWanted() === false || ![...copy.records.keys()].some((key) => resourceOf(key) === 'nodes');
    if (isMissing) return;
    // A slow machine gets here at a normal start, too.
    log.info(
      'the API of this node does not answer yet, so it starts its pods, Services and DNS from its local copy',
    );
    copy.use();
    await copy.confirmed;
    log.info('the API answers: this node no longer works from its local copy');
  });
  const closed = saveChanges(options, copy, (next) => {
    if (next !== '' && next !== problem) log.warn({ error: next }, 'the local copy could not be written');
    problem = next;
  });
  const warnings = (): readonly string[] => {
    if (copy.state === 'waiting')
      return isMissing && quorum.isLost ? [isWanted() ? withoutCopy : `${withoutCopy} ${advice}`] : [];
    if (copy.state === 'inUse' || quorum.isLost) return [`This node ${cause()}, so ${withCopy}`];
    if (problem === '') return [];
    return [
      `This node cannot write its local copy (${problem}), so new pods would not start without a quorum. Free space on the data partition, or replace the disk.`,
    ];
  };
  return {
    copy,
    /** Returns full sentences for `trivet status`. */
    warnings,
    /** Resolves after the last write, when the signal has aborted. */
    closed,
  };
}

const withCopy =
  'it runs its pods from its local copy. Crashed containers restart, and Services and DNS work, but nothing can be changed.';
const withoutCopy = 'This node has no local copy, so it starts no pods until it reaches a quorum.';
const advice = 'When the quorum is back, let every node keep a copy: trivet config set cluster.localCopy all';

/** Resolves with false if the API has answered in time. */
async function untilApiIsLate({ quorum, clock, signal }: KeepCopyOptions, copy: LocalCopy): Promise<boolean> {
  const startMilliseconds = clock.now();
  while (copy.state === 'waiting' && !signal.aborted) {
    if (clock.now() - startMilliseconds >= (quorum.isLost ? quorumMilliseconds : apiMilliseconds))
      return true;
    await pause(clock, everyMilliseconds, signal);
  }
  return false;
}

async function saveChanges(
  { files, isWanted, clock, signal }: KeepCopyOptions,
  copy: LocalCopy,
  onResult: (problem: string) => void,
): Promise<void> {
  let hasChanged = false;
  let wanted: boolean | null = null;
  let tokensAtMilliseconds = clock.now() + tokensMilliseconds;
  copy.listen(() => {
    hasChanged = true;
  });
  while (!signal.aborted) {
    await pause(clock, everyMilliseconds, signal, { isPoll: true });
    const before: boolean | null = wanted;
    wanted = isWanted() ?? before;
    if (!hasChanged && wanted === before) continue;
    hasChanged = false;
    copy.prune();
    const withTokens = clock.now() >= tokensAtMilliseconds;
    if (withTokens) tokensAtMilliseconds = clock.now() + tokensMilliseconds;
    try {
      if (wanted === false) await files.erase();
      if (wanted === true)
        await files.save(recordsToSave(copy.records), (key) => !withTokens && resourceOf(key) === 'tokens');
      onResult('');
    } catch (error) {
      hasChanged = true;
      onResult(messageOf(error));
    }
  }
}
