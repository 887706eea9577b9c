/** Loads modules of a released version from the clone's history. */
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import path from 'node:path';
import type { Test } from 'tap';

const cwd = path.resolve(import.meta.dirname, '../../../..');
const folders = ['base', 'config', 'components', 'cluster/backup', 'kubernetes', 'machine/updates'];

/** Returns the options of a test that needs this commit. */
export function withCommit(commit: string) {
  const isMissing = spawnSync('git', ['cat-file', '-e', commit], { cwd }).status !== 0;
  return { skip: isMissing && `the clone lacks ${commit}`, timeout: 300_000 };
}

/** Returns a function that imports a file by its path below `runtime/`. */
export function openReleased(t: Test, commit: string) {
  mkdirSync(path.join(cwd, 'out'), { recursive: true });
  const old = mkdtempSync(path.join(cwd, 'out/released-'));
  t.teardown(() => rmSync(old, { recursive: true }));
  const files = folders.map((folder) => `runtime/${folder}`).join(' ');
  execFileSync('sh', ['-c', `git archive ${commit} ${files} package.json | tar -xC "$0"`, old], { cwd });
  return (file: string) => import(path.join(old, 'runtime', file));
}
