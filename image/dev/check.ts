/**
 * `npm run check`: runs the repository's checks. Prints one line for each, and the output of a check that
 * fails.
 */

import { spawnSync } from 'node:child_process';
import { readFileSync, statSync } from 'node:fs';
import path from 'node:path';
import { version } from '../base/checkout.ts';
import { checkAssertions } from './assertions.ts';
import { checkBannedCalls } from './banned-calls.ts';
import { checkComments } from './comments.ts';
import { checkErasing } from './erasing.ts';
import { checkHostCalls } from './host-calls.ts';
import { checkImports } from './imports.ts';
import { checkLinksOf, readPages } from './links.ts';
import { checkOldVersions } from './old-versions.ts';
import { checkPauses } from './pauses.ts';
import { checkProductLines } from './product-lines.ts';
import { readSources } from './sources.ts';
import { checkStringPaths } from './string-paths.ts';
import { checkTables } from './tables.ts';
import { checkTerminalOutput } from './terminal-output.ts';

const checkout = path.resolve(import.meta.dirname, '../..');

interface Gate {
  readonly name: string;
  /** Returns the problems as text. Empty when there are none. */
  readonly run: () => string;
}

const gates: readonly Gate[] = [
  { name: 'types (tsc)', run: () => program('tsc', ['-p', '.']) },
  {
    name: 'types of the dashboard’s page (tsc)',
    run: () => program('tsc', ['-p', 'runtime/components/dashboard/page']),
  },
  { name: 'format and lint (biome)', run: () => program('biome', ['check', '--error-on-warnings', '.']) },
  { name: 'import direction and import cycles', run: () => checkImports(readSources(checkout)).join('\n') },
  {
    name: 'no clock, randomness or I/O in pure code',
    run: () => checkBannedCalls(readSources(checkout)).join('\n'),
  },
  { name: 'the agent uses its host interface', run: () => checkHostCalls(readSources(checkout)).join('\n') },
  { name: 'assertions and seeds of tests', run: () => checkAssertions(readSources(checkout)).join('\n') },
  { name: 'only listed files erase data', run: () => checkErasing(readSources(checkout)).join('\n') },
  { name: 'one formula for growing pauses', run: () => checkPauses(readSources(checkout)).join('\n') },
  {
    name: 'objects are read through their types',
    run: () => checkStringPaths(readSources(checkout)).join('\n'),
  },
  {
    name: 'one filter for terminal output',
    run: () => checkTerminalOutput(readSources(checkout)).join('\n'),
  },
  {
    name: 'released versions are named in two places',
    run: () => checkOldVersions(readTrackedTexts(), version).join('\n'),
  },
  { name: 'the numbers of product lines', run: () => checkProductLines(checkout) },
  { name: 'comments', run: () => checkComments(readSources(checkout)).join('\n') },
  { name: 'links in Markdown files', run: () => checkLinksOf(checkout).join('\n') },
  { name: 'tables in Markdown files', run: () => checkTables(readPages(checkout)).join('\n') },
  { name: 'dead files, exports, dependencies (knip)', run: () => program('knip', ['--no-progress']) },
];

/** Returns all files of the repository, except data that programs have written. */
function readTrackedTexts() {
  const names = spawnSync('git', ['ls-files', '-z'], { cwd: checkout, encoding: 'utf8' }).stdout.split('\0');
  return names
    .filter((name) => !/\.(json|tsv|zst|png|svg|gif)$/.test(name))
    .filter((name) => statSync(path.join(checkout, name), { throwIfNoEntry: false })?.isFile())
    .map((name) => ({ path: name, text: readFileSync(path.join(checkout, name), 'utf8') }));
}

/** Runs a program of node_modules. Returns its output if it fails. */
function program(name: string, programArguments: readonly string[]): string {
  const file = path.join(checkout, 'node_modules/.bin', name);
  const result = spawnSync(file, programArguments, { cwd: checkout, encoding: 'utf8' });
  if (result.error) return `${name} cannot be started: ${result.error.message}`;
  if (result.status === 0) return '';
  return `${result.stdout}${result.stderr}`.trim() || `${name} ended with ${result.status ?? result.signal}`;
}

let failed = 0;
for (const gate of gates) {
  const startedAt = performance.now();
  const problems = gate.run();
  const seconds = ((performance.now() - startedAt) / 1000).toFixed(1);
  console.log(`${problems === '' ? 'ok    ' : 'FAILED'}  ${gate.name}  ${seconds} s`);
  if (problems !== '') {
    failed += 1;
    console.log(problems.replace(/^/gm, '        '));
  }
}
process.exitCode = failed === 0 ? 0 : 1;
