/** Reads a variable from a file that an earlier container has written into an `emptyDir` (`fileKeyRef`). */
import { closeSync, constants, fstatSync, openSync, readSync } from 'node:fs';
import type { FileKeySelector } from '../../api/schemas/generated/types/api-core-v1.ts';
import { ConfigError } from './config-error.ts';

const maxBytes = 1024 * 1024;
/** O_PATH, which Node does not name: finds a file without opening it. */
const onlyPath = 0x200000;

/** Returns null if an optional file or key is missing. Throws `ConfigError`, which never has a value. */
export function readFileKey(
  volume: string,
  { volumeName, path, key, optional }: FileKeySelector,
): string | null {
  const file = `the file "${path}" of the volume "${volumeName}"`;
  const text = readBelow(volume, path, file);
  const value =
    text === null ? null : findKey(text.replace(/^\uFEFF/, '').replaceAll('\r\n', '\n'), key, file);
  if (value !== null || optional) return value;
  throw new ConfigError(text === null ? `${file} does not exist` : `the key ${key} is not in ${file}`);
}

/** Each entry is `KEY='VALUE'`. A value can have several lines, and has no escapes. */
function findKey(text: string, key: string, file: string): string | null {
  const entry = /\s+|#[^\n]*|([^\s=]+)=(?:'([^']*)'[ \t]*(?=[#\n]|$)|[ \t][^\n]*|(?=\n|$))/y;
  for (let at = 0; at < text.length; at = entry.lastIndex) {
    const found = entry.exec(text);
    if (found === null)
      throw new ConfigError(
        `line ${text.slice(0, at).split('\n').length} in ${file} must have the form KEY='VALUE'`,
      );
    if (found[1] === key) return found[2] ?? '';
  }
  return null;
}

/** The pod controls the volume. So this follows no link, and opens nothing but a regular file. */
function readBelow(directory: string, path: string, file: string): string | null {
  using opened = new DisposableStack();
  const open = (name: string, flags: number): number => opened.adopt(openSync(name, flags), closeSync);
  try {
    const names = path.split('/').filter((name) => name !== '');
    const found = names.reduce(
      (parent, name) => open(`/proc/self/fd/${parent}/${name}`, onlyPath | constants.O_NOFOLLOW),
      open(directory, onlyPath),
    );
    const status = fstatSync(found);
    if (status.isFile() && status.size <= maxBytes && !names.includes('..')) {
      const bytes = Buffer.alloc(status.size);
      return bytes.toString(
        'utf8',
        0,
        readSync(open(`/proc/self/fd/${found}`, constants.O_RDONLY | constants.O_NONBLOCK), bytes),
      );
    }
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null;
  }
  throw new ConfigError(
    `${file} must be a regular file of at most 1 MiB that all users can read, with no link in its path`,
  );
}
