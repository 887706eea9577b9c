/** A copy of the sources with a fault, to show that a test finds it. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import type { Test } from 'tap';
import { checkout } from '../checkout.ts';

/** A file below `runtime/`, a text in it, and the wrong text that replaces it. */
export type Edit = readonly [file: string, right: string, wrong: string];

const sources = [
  'runtime',
  'image',
  'qemu-tests',
  'recipes',
  'package.json',
  'package-lock.json',
  'tsconfig.json',
  'LICENSE',
];

/** Returns the directory of the copy, which is removed after the test. */
export function copyWithFault(t: Test, edits: readonly Edit[]): string {
  const copy = mkdtempSync(path.join(checkout, 'out/fault-'));
  t.teardown(() => rmSync(copy, { recursive: true }));
  execFileSync('cp', ['-al', 'node_modules', copy], { cwd: checkout });
  execFileSync('cp', ['-a', ...sources, copy], { cwd: checkout });
  mkdirSync(path.join(copy, 'out'));
  symlinkSync(path.join(checkout, 'out/reference-tools'), path.join(copy, 'out/reference-tools'));
  for (const [below, right, wrong] of edits) {
    const file = path.join(copy, 'runtime', below);
    const text = readFileSync(file, 'utf8');
    if (!text.includes(right)) throw new Error(`${below} no longer has "${right}": update the fault`);
    writeFileSync(file, text.replace(right, wrong));
  }
  return copy;
}
