/**
 * Limits the size of container logs: renames full files, so that the engine continues in a new file, and
 * removes the oldest files. (pkg/kubelet/logs)
 *
 * Full files are not compressed. Compression would take a small processor several seconds for each file. And
 * `kubectl logs --tail` could not read a compressed file from its end.
 */

import { existsSync, renameSync, rmSync, statSync } from 'node:fs';
import path from 'node:path';
import { pause } from '../../../base/clock.ts';
import { type DiskSpace, readDiskSpace } from '../../../base/files/disk-space.ts';
import { namesIn } from '../../../base/files/optional-files.ts';
import { messageOf } from '../../../base/message-of.ts';
import type { NodeContext } from '../context.ts';
import type { CriClient } from '../engine/cri-client.ts';
import { cri } from '../engine/cri-messages.ts';
import { podUidLabel } from '../pods/labels.ts';
import { logPath } from '../pods/paths.ts';
import { fullFiles } from './log-files.ts';
import { removeDeadLinks } from './log-links.ts';
import { type LogFile, type LogLimits, limitsFor, planRotation, watchMilliseconds } from './plan-rotation.ts';

export interface RotateLogsOptions extends Pick<NodeContext, 'engine' | 'clock' | 'log' | 'signal'> {
  /** The directory with the logs of all pods. */
  readonly directory: string;
  /** Default: depends on the size of the disk. */
  readonly limits?: LogLimits | undefined;
  /** Default: measures the disk of `directory`. */
  readonly readSpace?: () => DiskSpace;
}

const usualMilliseconds = 10_000;
const retryMilliseconds = 1_000;
/** A shorter pause, used after a file was much too large. The container may keep writing at the same rate. */
const hurriedMilliseconds = 250;

/** Resolves when `signal` is aborted. */
export async function rotateLogs(options: RotateLogsOptions): Promise<void> {
  const { directory, readSpace = () => readDiskSpace(directory), clock, log, signal } = options;
  while (!signal.aborted) {
    try {
      const limits = options.limits ?? limitsOn(readSpace());
      if (await rotateOnce(options, limits)) await pause(clock, hurriedMilliseconds, signal);
      else await pauseWhileQuiet(options, readSpace, limits);
    } catch (error) {
      log.debug({ error: messageOf(error) }, 'the logs of containers could not be rotated');
      await pause(clock, retryMilliseconds, signal);
    }
  }
}

/** containerd may write into the system's reserve. So logs get much less space when nothing else is left. */
function limitsOn({ sizeBytes, freeBytes, reservedBytes }: DiskSpace): LogLimits {
  const limits = limitsFor(sizeBytes);
  if (freeBytes - reservedBytes > limits.fileBytes) return limits;
  return { ...limits, totalBytes: Math.min(limits.totalBytes, 10 * limits.fileBytes) };
}

/** Ends early if the disk fills. Measuring the disk is one system call, however many logs there are. */
async function pauseWhileQuiet(
  { clock, signal }: RotateLogsOptions,
  readSpace: () => DiskSpace,
  limits: LogLimits,
): Promise<void> {
  const before = readSpace().freeBytes;
  const stepMilliseconds = Math.min(watchMilliseconds(limits, before), usualMilliseconds);
  for (
    let waitedMilliseconds = 0;
    waitedMilliseconds < usualMilliseconds && !signal.aborted;
    waitedMilliseconds += stepMilliseconds
  ) {
    await pause(clock, stepMilliseconds, signal);
    if (before - readSpace().freeBytes > limits.fileBytes) return;
  }
}

/** Returns whether a file was much too large. */
async function rotateOnce(
  { engine, directory, log }: RotateLogsOptions,
  limits: LogLimits,
): Promise<boolean> {
  removeDeadLinks(directory);
  const files = filesBelow(directory);
  if (files.length === 0) return false;
  const { full, removed } = planRotation(files, limits);
  for (const { log: file, number } of removed) rmSync(`${file}.${number}`, { force: true });
  if (full.length === 0) return false;
  const running = await writersOf(engine, directory);
  for (const file of full) {
    const next = `${file}.${(fullFiles(file).at(-1) ?? 0) + 1}`;
    renameSync(file, next);
    const containerId = running.get(file);
    if (containerId === undefined) continue;
    try {
      await engine.reopenContainerLog({ containerId });
    } catch (error) {
      log.debug({ file, error: messageOf(error) }, 'a log could not be rotated');
      // The engine still writes into the renamed file, so restore the file's old name.
      if (!existsSync(file)) renameSync(next, file);
    }
  }
  return files.some(({ number, bytes }) => number === null && bytes > 2 * limits.fileBytes);
}

/** Returns the log files of all pods. Their paths are `POD/CONTAINER/RESTARTS.log`. */
function filesBelow(directory: string): readonly LogFile[] {
  const logs = namesIn(directory).flatMap((pod) =>
    namesIn(path.join(directory, pod)).flatMap((container) => {
      const target = path.join(directory, pod, container);
      return namesIn(target).map((name) => path.join(target, name));
    }),
  );
  return logs.flatMap((file): readonly LogFile[] => {
    const [, log = '', number] = /^(.*\/\d+\.log)(?:\.(\d+))?$/s.exec(file) ?? [];
    const stat = statSync(file, { throwIfNoEntry: false });
    if (log === '' || stat === undefined) return [];
    const { size: bytes, mtimeMs: modifiedMilliseconds } = stat;
    return [{ log, number: number === undefined ? null : Number(number), bytes, modifiedMilliseconds }];
  });
}

/** Returns the IDs of the running containers, by the paths of their logs. */
async function writersOf(engine: CriClient, directory: string): Promise<ReadonlyMap<string, string>> {
  const state = { state: cri.containerState.running };
  const { containers } = await engine.listContainers({ filter: { state } });
  const pods = namesIn(directory);
  return new Map(
    containers.flatMap(({ id, labels, metadata }) => {
      const pod = pods.find((name) => name.endsWith(`_${labels[podUidLabel]}`));
      if (pod === undefined || metadata === null) return [];
      return [[path.join(directory, pod, logPath(metadata.name, metadata.attempt)), id]];
    }),
  );
}
