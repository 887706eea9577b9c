/** Tells a service that has done its work from one that a shutdown has ended with exit code 0. */
import { existsSync, writeFileSync } from 'node:fs';
import { containerRulesOf } from '../../api/docker-rules.ts';
import type { ObservedContainer, ObservedPod } from '../plan/observed.ts';
import type { PodPaths } from '../pods/paths.ts';

/**
 * A run is finished only if the agent has seen its end in a living sandbox, because any other end may have
 * come with the machine's. The mark keeps that knowledge for the next boot.
 */
export function isFinishedRun(
  { pod, sandboxes }: Pick<ObservedPod, 'pod' | 'sandboxes'>,
  { name, restarts, exitCode, mustRestart, sandboxId }: ObservedContainer,
  paths: PodPaths,
): boolean {
  if (exitCode !== 0 || mustRestart || !containerRulesOf(pod, name)?.mayFinish) return false;
  const mark = paths.finishedMark(name, restarts);
  if (existsSync(mark)) return true;
  if (!sandboxes.some(({ id, isReady }) => id === sandboxId && isReady)) return false;
  tryToMark(mark);
  return true;
}

/** A full disk must not stop the work for a pod. Without either mark, the run repeats after the next boot. */
export function tryToMark(file: string): void {
  try {
    writeFileSync(file, '', { flush: true });
  } catch {
    // The next observation tries again.
  }
}
