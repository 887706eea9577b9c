/** Identifies the code that a result has tested: all files, apart from documents and the record. */
import { execFileSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { lstatSync, readFileSync, readlinkSync } from 'node:fs';
import path from 'node:path';

/** Known faults and levels belong to the record: they do not change what a check runs. */
const uncounted = /\.md$|^docs\/|^qemu-tests\/release\/(results\/|(known-faults|levels)\.ts$)/;

/** Also counts changes and new files that are not committed. */
export function hashOfCode(cwd: string): string {
  const words = ['ls-files', '-z', '--cached', '--others', '--exclude-standard'];
  const names = execFileSync('git', words, { cwd, encoding: 'utf8', maxBuffer: 2 ** 26 }).split('\0');
  const files = [...new Set(names)].sort().flatMap((name) => {
    const file = path.join(cwd, name);
    const status = lstatSync(file, { throwIfNoEntry: false });
    if (uncounted.test(name) || status === undefined || status.isDirectory()) return [];
    const content = status.isSymbolicLink() ? readlinkSync(file) : readFileSync(file);
    return [[name, status.mode & 0o100, hash('sha256', content)]];
  });
  return hash('sha256', JSON.stringify(files)).slice(0, 16);
}
