/**
 * Finds the files of a container's log. The engine writes into `0.log`. When the file is full, it is renamed:
 * to `0.log.1` the first time, to `0.log.2` the second time, and so on. So the full file with the highest
 * number is the newest, even if the clock was changed.
 */
import path from 'node:path';
import { namesIn } from '../../../base/files/optional-files.ts';

/** Returns the numbers of the full files, the oldest first. */
export function fullFiles(file: string): readonly number[] {
  const start = `${path.basename(file)}.`;
  return namesIn(path.dirname(file))
    .filter((name) => name.startsWith(start))
    .map((name) => Number(name.slice(start.length)))
    .filter(Number.isInteger)
    .toSorted((a, b) => a - b);
}
