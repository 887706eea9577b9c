/**
 * Names for work in progress, which say which process owns the work. A process id alone is not enough,
 * because containers and machines that share a cache use the same ids for different processes.
 */

import { hash, randomBytes } from 'node:crypto';
import os from 'node:os';
import path from 'node:path';
import { readBootId } from '../../../runtime/base/boot-id.ts';
import { readLinkOrNull } from '../../../runtime/base/files/optional-files.ts';

/** `unknown`: the name has no owner, or the owner ran in another container, machine or boot. */
export type OwnerState = 'running' | 'ended' | 'unknown';

/** Returns a new name of the form RANDOM.NAMESPACE.PROCESS. */
export function uniqueName(): string {
  return `${randomBytes(4).toString('hex')}.${processNamespace()}.${process.pid}`;
}

/** Returns a new, hidden path beside `finished`, for a file or directory that is incomplete. */
export function unfinishedPath(finished: string): string {
  return path.join(path.dirname(finished), `.${path.basename(finished)}.${uniqueName()}`);
}

/** Whether `unfinishedPath` has given this name to a file that is to be named `finished`. */
export function isUnfinished(name: string, finished: string): boolean {
  return /^\.(.*)\.[0-9a-f]{8}\.[0-9a-f]{12}\.\d+$/s.exec(name)?.[1] === finished;
}

export function ownerState(name: string): OwnerState {
  // A name without a namespace is taken for one of this namespace.
  const [, namespace = processNamespace(), processId] = /(?:\.([0-9a-f]{12})\.)?(\d+)$/.exec(name) ?? [];
  if (processId === undefined || namespace !== processNamespace()) return 'unknown';
  return isRunning(Number(processId)) ? 'running' : 'ended';
}

/** Identifies the set of processes whose ids this process can check. */
function processNamespace(): string {
  const namespace = readLinkOrNull('/proc/self/ns/pid');
  const identity = namespace === null ? os.hostname() : `${readBootId() || os.hostname()}\n${namespace}`;
  return hash('sha256', identity).slice(0, 12);
}

function isRunning(processId: number): boolean {
  try {
    return processId > 0 && process.kill(processId, 0);
  } catch (error) {
    // EPERM: the process exists but belongs to another user, who shares the cache.
    return (error as NodeJS.ErrnoException).code === 'EPERM';
  }
}
