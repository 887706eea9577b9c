/** Chooses the test files of a run from the command's arguments. */
import type { SourceFile } from '../sources.ts';
import { findAffected } from './affected-files.ts';

type Choice =
  | { readonly kind: 'files'; readonly files: readonly SourceFile[]; readonly isLong: boolean }
  | { readonly kind: 'usage'; readonly message: string };

/** @param words options and filters. A filter chooses the files whose path contains it. */
export function chooseFiles(
  sources: readonly SourceFile[],
  words: readonly string[],
  listChanged: (commit: string) => readonly string[] | null,
): Choice {
  const isLong = words.includes('--long');
  const command = isLong ? 'npm run test:long' : 'npm test';
  const usage = (problem: string): Choice => ({
    kind: 'usage',
    message: `${problem}\nUsage: ${command} -- [--unit | --vm] [--changed[=COMMIT]] [PART-OF-A-PATH …]`,
  });
  const since = words.find((word) => /^--changed(=.|$)/.test(word));
  const changed = since === undefined ? undefined : listChanged(since.split('=')[1] ?? 'HEAD');
  if (changed === null) return usage(`${since}: git does not know this commit.`);
  const affected = changed && findAffected(sources, changed);
  const filters = words.filter((word) => !['--unit', '--vm', '--long', since].includes(word));
  const unknown = filters.find((word) => word.startsWith('-'));
  if (unknown !== undefined) return usage(`There is no option ${unknown}.`);
  const [wantsUnits, wantsScenarios] = [words.includes('--unit'), words.includes('--vm')];
  const tests = sources
    .filter((file) => belongsToRun(file, isLong))
    .filter(({ path }) => wantsUnits === wantsScenarios || isScenario(path) === wantsScenarios);
  const unmatched = filters.find((filter) => !tests.some(({ path }) => path.includes(filter)));
  if (unmatched !== undefined)
    return usage(`No file of ${command} has ${JSON.stringify(unmatched)} in its path.`);
  const files = tests
    .filter(({ path }) => affected?.has(path) ?? true)
    .filter(({ path }) => filters.length === 0 || filters.some((one) => path.includes(one)));
  return { kind: 'files', files, isLong };
}

export function isScenario(path: string): boolean {
  return path.startsWith('qemu-tests/scenarios/');
}

/** Files with slow cases, property tests or released versions belong to both runs. */
export function belongsToRun({ path, text }: SourceFile, isLong: boolean): boolean {
  if (path.endsWith('.long.test.ts')) return isLong;
  return (
    path.endsWith('.test.ts') &&
    (!isLong || /^import .*\/(long-run|fast-check|testing\/released)\.ts';$/m.test(text))
  );
}
