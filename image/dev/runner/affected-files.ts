/** Finds the sources that a change can affect, for `npm test -- --changed`. */
import { execFileSync } from 'node:child_process';
import path from 'node:path';
import { importsOf } from '../imports.ts';
import type { SourceFile } from '../sources.ts';

/** Every test depends on these files. */
const sharedFiles = ['package.json', 'package-lock.json', 'tsconfig.json'];
/** These tests read all sources and pages. */
const checks = /^image\/dev\/(manual\/.*|check|references|command-reference|readme-figures)\.test\.ts$/;

/** Returns the files that differ from a commit, with the new ones. Null if git does not know the commit. */
export function listChangedFiles(cwd: string, commit: string): string[] | null {
  const git = (...words: string[]) =>
    execFileSync('git', words, { cwd, encoding: 'utf8', stdio: 'pipe' }).split('\0');
  try {
    return [
      ...git('diff', '-z', '--name-only', '--no-renames', '--end-of-options', commit, '--'),
      ...git('ls-files', '-z', '--others', '--exclude-standard'),
    ].filter(Boolean);
  } catch {
    return null;
  }
}

/** Follows imports, except those of types, which `npm run check` covers. Pure. */
export function findAffected(sources: readonly SourceFile[], changed: readonly string[]): Set<string> {
  const all = sources.map((file) => file.path);
  if (changed.some((file) => sharedFiles.includes(file))) return new Set(all);
  const edges = sources.flatMap((file) =>
    importsOf({ ...file, text: file.text.replace(/^import type [^;]*;/gm, '') }).map((to) => ({
      from: file.path,
      to,
    })),
  );
  const importers = Map.groupBy(edges, ({ to }) => to);
  const affected = new Set([
    ...all.filter((file) => checks.test(file)),
    ...changed.flatMap((file) => (/\.(tsx?|md)$/.test(file) ? file : findReaders(sources, file))),
  ]);
  // The loop also visits the files that it adds.
  for (const file of affected) for (const { from } of importers.get(file) ?? []) affected.add(from);
  return affected;
}

/** A data file affects the sources that name it, or else those in the nearest folder that has any. */
function findReaders(sources: readonly SourceFile[], file: string): string[] {
  let readers = sources.filter(({ text }) => text.includes(path.basename(file)));
  for (let folder = path.dirname(file); readers.length === 0 && folder !== '.'; folder = path.dirname(folder))
    readers = sources.filter((one) => path.dirname(one.path) === folder);
  return readers.map((one) => one.path);
}
