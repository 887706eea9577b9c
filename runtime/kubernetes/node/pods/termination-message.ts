/**
 * Reads the termination message of a container, which says why it ended. With the policy
 * `FallbackToLogsOnError`, a failed container without a message gets the end of its log instead.
 * (pkg/kubelet/kuberuntime: getTerminationMessage)
 */
import { fstatSync, readSync } from 'node:fs';
import path from 'node:path';
import { openScoped } from '../../../base/files/scoped-file.ts';
import { orNull } from '../../../base/or-null.ts';
import type { Container } from '../../api/schemas/generated/types/api-core-v1.ts';
import { textOfLog } from '../logs/log-line.ts';
import type { ObservedContainer } from '../plan/observed.ts';
import { logPath, type PodPaths } from './paths.ts';

const maxMessage = 4_096;
const maxLogEnd = 2_048;
const maxLogLines = 80;
/**
 * The number of bytes to read from the log. This is more than `maxLogEnd`, because each line of the log
 * also contains a timestamp.
 */
const readLogBytes = 16 * 1024;

/** Returns the engine's own message if the container has written none. */
export function terminationMessage(
  { exitCode, message, name, restarts }: ObservedContainer,
  container: Container | undefined,
  paths: PodPaths,
): string {
  const written = readEnd(paths.terminationMessage(name, restarts), maxMessage);
  if (written !== '') return written;
  if (message !== '' || exitCode === 0 || container?.terminationMessagePolicy !== 'FallbackToLogsOnError')
    return message;
  const log = readEnd(path.join(paths.logs, logPath(name, restarts)), readLogBytes);
  const lines = textOfLog(log).split('\n');
  return Buffer.from(lines.slice(-maxLogLines - 1).join('\n'))
    .subarray(-maxLogEnd)
    .toString();
}

/** Reads the end of a file. Returns '' if there is no such file. */
function readEnd(file: string, bytes: number): string {
  using opened = orNull(() => openScoped(file, 'r'));
  if (opened === null) return '';
  const { size } = fstatSync(opened.descriptor);
  const buffer = Buffer.alloc(Math.min(size, bytes));
  const length = readSync(opened.descriptor, buffer, 0, buffer.length, size - buffer.length);
  return buffer.toString('utf8', 0, length);
}
