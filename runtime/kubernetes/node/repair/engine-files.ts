/**
 * The files by which the agent and the script `run-engine` work together. Only a containerd that this script
 * has started is Trivet's own, and may be repaired.
 */
import path from 'node:path';
import { readTextIfPresent } from '../../../base/files/durable.ts';
import { namesIn } from '../../../base/files/optional-files.ts';
import { existsSync, writeFileSync } from '../../../base/host/files.ts';

export interface OwnEngine {
  /** The number of containerd's starts since the boot. */
  readonly starts: number;
  readonly root: string;
  /** The content of `/proc/PID/stat` at containerd's start. */
  readonly process: string;
  /** Exists from the boot until the agent has checked the images. */
  readonly uncheckedMark: string;
  /** Makes the next start discard the data. Contains the reason. */
  readonly discardRequest: string;
  /** The fulfilled request. It exists until the agent has restored the images. */
  readonly discardedMark: string;
  /** The directory in which blobs are safe from containerd's garbage collector during a repair. */
  readonly keptBlobs: string;
}

/** @param state containerd's directory in memory */
export function readOwnEngine(state: string): OwnEngine | null {
  const [starts, root, process] = readTextIfPresent(path.join(state, 'trivet-run'))?.split('\n') ?? [];
  if (!root || !process) return null;
  return {
    starts: Number(starts),
    root,
    process,
    uncheckedMark: path.join(root, 'trivet-unchecked'),
    discardRequest: path.join(root, 'trivet-discard'),
    discardedMark: path.join(root, 'trivet-discarded'),
    keptBlobs: path.join(root, 'trivet-blobs'),
  };
}

export function blobFile({ root }: OwnEngine, digest: string): string {
  return path.join(root, 'io.containerd.content.v1.content/blobs', ...digest.split(':'));
}

export function keptBlobFile({ keptBlobs }: OwnEngine, digest: string): string {
  return path.join(keptBlobs, digest.replace(/^.*:/, ''));
}

export function hasRunningContainers(state: string): boolean {
  return namesIn(path.join(state, 'io.containerd.runtime.v2.task/k8s.io')).length > 0;
}

export function requestDiscard({ discardRequest }: OwnEngine, reason: string): void {
  try {
    writeFileSync(discardRequest, reason, { flush: true });
  } catch (error) {
    // A full disk still takes the empty file, which is enough.
    if (!existsSync(discardRequest)) throw error;
  }
}

/** Kills containerd, which systemd then starts again. Containers keep running. */
export function killEngine(engine: OwnEngine): void {
  const pid = Number.parseInt(engine.process, 10);
  // Compare the start times, because another process may have got the ID.
  const startOf = (stat: string) => stat.slice(stat.lastIndexOf(')') + 2).split(' ')[19];
  const now = readTextIfPresent(`/proc/${pid}/stat`);
  if (now !== null && startOf(now) === startOf(engine.process)) process.kill(pid, 'SIGKILL');
}
