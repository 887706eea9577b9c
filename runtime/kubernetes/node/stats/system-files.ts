/** Reads the kernel's files in /proc and /sys. A missing file, or one that a sandbox hides, is empty. */

import { namesIn } from '../../../base/files/optional-files.ts';
import { type ReadText, readKernelFile } from '../pressure/kernel-files.ts';

export interface SystemFiles {
  readonly read: ReadText;
  readonly list: (directory: string) => readonly string[];
}

export const systemFiles: SystemFiles = { read: readKernelFile, list: namesIn };

/** The unit of the times in /proc/stat, on all supported architectures. */
export const ticksPerSecond = 100;

/** Splits a text into lines of words. */
export function rowsOf(text: string): readonly (readonly string[])[] {
  return text.split('\n').flatMap((line) => (line.trim() === '' ? [] : [line.trim().split(/\s+/)]));
}

/** Parses lines such as `pgfault 12` and `MemFree: 4 kB`. Sizes become bytes. */
export function fieldsOf(text: string): Readonly<Record<string, number>> {
  const fields: Record<string, number> = {};
  for (const [, name = '', value, unit] of text.matchAll(/^([^\s:]+):?[ \t]+(\d+)( kB)?/gm))
    fields[name] = Number(value) * (unit ? 1024 : 1);
  return fields;
}

/** Returns undefined if the text does not begin with a number. */
export function numberOf(text = ''): number | undefined {
  const value = Number.parseFloat(text);
  return Number.isNaN(value) ? undefined : value;
}
