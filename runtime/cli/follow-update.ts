/** Prints the steps of a cluster's update until a version has succeeded or failed. */

import { setTimeout as pause } from 'node:timers/promises';
import { isAdminError } from '../admin/client.ts';
import type { RolloutAnswer } from '../admin/protocol.ts';
import { compareVersions } from '../base/version-order.ts';
import { describeVerdict } from '../components/manifests/state/describe-verdict.ts';
import { CommandError } from './words/command-error.ts';

export interface FollowOptions {
  readonly version: string;
  readonly ask: () => Promise<RolloutAnswer>;
  readonly tell: (sentence: string) => void;
  /** The command gives up if nothing has changed for this long. */
  readonly limitSeconds: number;
  readonly pauseMilliseconds?: number;
}

/** Waits until all machines run the version from an operator's file. Rejects with `CommandError`. */
export function followCluster(options: FollowOptions): Promise<void> {
  const { version } = options;
  return follow(options, ({ offered, failures = [], machines, text, pin }) => {
    if (offered === version) return text;
    const failed = failures.filter((one) => one.version === version);
    if (failed.length > 0)
      throw new CommandError(
        failed.map(({ node, reason }) => `Version ${version} failed on ${node}. ${reason}`).join('\n'),
      );
    const updated = machines.filter((one) => one.version === version);
    const isPinnedOut = compareVersions(version, pin ?? version) > 0 && updated.length < machines.length;
    if (offered || isPinnedOut || updated.length === 0)
      throw new CommandError(`The update to ${version} was replaced or cancelled: see trivet update status`);
    if (updated.some(({ isUnproven }) => isUnproven)) return 'The application is on trial.';
    options.tell(`Version ${version} runs on ${updated.length} of ${machines.length} machines.`);
    return null;
  });
}

/** Waits for the verdict on the application that a machine has brought. Rejects with `CommandError`. */
export function followApplication(options: FollowOptions & { readonly name: string }): Promise<void> {
  const { name, version, tell } = options;
  return follow(options, ({ verdicts, machines }) => {
    if (verdicts === undefined) return null;
    const verdict = verdicts.find(({ origin }) => origin === `${name} ${version}`);
    if (verdict !== undefined) {
      if (verdict.outcome === 'trial') return describeVerdict(verdict);
      if (verdict.outcome !== 'passed') throw new CommandError(describeVerdict(verdict));
      tell(describeVerdict(verdict));
      return null;
    }
    const own = machines.find((one) => one.version === version && one.state === 'good');
    if (own !== undefined && !own.isUnproven) return null;
    return 'The application waits for its trial.';
  });
}

/** @param judge returns a sentence about the wait, or null at its end */
async function follow(
  { ask, tell, limitSeconds, pauseMilliseconds = 5_000 }: FollowOptions,
  judge: (answer: RolloutAnswer) => string | null,
): Promise<void> {
  for (let last = { text: '', at: performance.now() }; ; await pause(pauseMilliseconds)) {
    const answer = await ask().catch((error: unknown) => {
      if (isAdminError(error)) return null;
      throw error;
    });
    const text = answer === null ? last.text : judge(answer);
    if (text === null) return;
    if (text !== last.text && text !== '') {
      last = { text, at: performance.now() };
      tell(text);
    }
    if (performance.now() - last.at >= limitSeconds * 1_000)
      throw new CommandError(
        `Nothing has changed for ${limitSeconds} s. The cluster goes on by itself: see trivet update status`,
      );
  }
}

export function tell(sentence: string): void {
  process.stdout.write(`trivet update: ${sentence}\n`);
}
