/**
 * Frees the unused data of a repository whose disk or bucket is full. A plain `prune` writes all new packs
 * before it deletes an old one, so this prunes in steps that fit.
 */

import { messageOf } from '../../../base/message-of.ts';
import { noSpace } from '../restic/output.ts';
import { runRestic } from '../restic/run-restic.ts';
import type { Session } from '../restic/session.ts';

const firstStepMebibytes = 64;
/** A pack is larger, so a smaller step could repack nothing. */
const minStepMebibytes = 5;

/** @param open returns an unlocked session. A session ends when its disk is full, so each step needs one. */
export async function reclaimSpace(open: () => Promise<Session>): Promise<void> {
  /** Returns the packs that remain. */
  const prune = async (mebibytes: number): Promise<string> => {
    await using session = await open();
    await runRestic(session, ['prune', '--max-unused=0', `--max-repack-size=${mebibytes}M`]);
    return (await runRestic(session, ['list', 'packs', '--no-lock'])).split('\n').sort().join();
  };
  let packs = await prune(0);
  let growth = 2;
  for (let step = firstStepMebibytes; step >= minStepMebibytes;) {
    const before = packs;
    try {
      packs = await prune(step);
      if (packs === before) return;
      step *= growth;
    } catch (error) {
      if (!noSpace.test(messageOf(error)) || step === minStepMebibytes) throw error;
      packs = await prune(0);
      [step, growth] = [Math.max(minStepMebibytes, Math.ceil(step * 0.4)), 1];
    }
  }
}
