/**
 * `npm test`: runs the unit tests, builds an image, and runs one scenario on a virtual machine. The last line
 * has the totals: `N passed, N failed`.
 * - Four files of unit tests run at a time (see `lanesOf`).
 * - `--unit` runs only the unit tests, and `--vm` only the scenario.
 * - `--long` runs the files `*.long.test.ts`, which no other run includes. It also runs all tests of
 *   `partlyLongFiles`.
 */
import { spawn } from 'node:child_process';
import { globSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { messageOf } from '../../runtime/base/message-of.ts';
import { TapProgress } from './tap-progress.ts';
import { runTestFiles } from './test-files.ts';

const checkout = path.resolve(import.meta.dirname, '../..');
/** The images that the scenarios boot. Each is built into out/ under its own name. */
const [cloudRecipe, aloneRecipe] = ['recipes/cloud-x86_64.yaml', 'qemu-tests/scenarios/testing/alone.yaml'];

interface Sums {
  passed: number;
  failed: number;
}

const sums: Sums = { passed: 0, failed: 0 };

/** Runs the test files of all lanes (see `runTestFiles`) and adds their results to the sums. */
async function runFiles(
  lanes: readonly (readonly string[])[],
  environment: Record<string, string>,
): Promise<void> {
  const progress = new TapProgress((line) => process.stdout.write(`${line}\n`));
  await runTestFiles(lanes, { directory: checkout, environment, progress, hasLowPriority: onlyComputes });
  const result = progress.end();
  sums.passed += result.passed;
  sums.failed += result.failed;
}

/** Starts a program of the project, and resolves with its exit code. Shows only its standard error. */
function start(...words: readonly string[]): Promise<number> {
  const child = spawn(process.execPath, [...words], {
    cwd: checkout,
    stdio: ['ignore', 'ignore', 'inherit'],
  });
  const forward = (signal: NodeJS.Signals): void => void child.kill(signal);
  process.once('SIGTERM', forward);
  process.once('SIGINT', forward);
  return new Promise((resolve) => {
    child.on('error', (error) => {
      console.log(`FAILED  ${words[0]} cannot be started: ${error.message}`);
      resolve(1);
    });
    child.on('close', (code) => {
      process.removeListener('SIGTERM', forward);
      process.removeListener('SIGINT', forward);
      resolve(code ?? 1);
    });
  });
}

const allFiles = '{runtime,image,qemu-tests}/**/*.test.ts';
const longFiles = '**/*.long.test.ts';

function testFiles(pattern: string, exclude: readonly string[] = [longFiles]): string[] {
  return globSync(pattern, { cwd: checkout, exclude: ['node_modules/**', ...exclude] }).sort();
}

/** Lists the files that have tests for `npm test`, and more of them for `--long`. */
function partlyLongFiles(): string[] {
  return testFiles(allFiles).filter((file) =>
    /from '.*\/long-run\.ts'/.test(readFileSync(path.join(checkout, file), 'utf8')),
  );
}

/** Prints how long this part of a run has taken. */
async function timed(what: string, work: () => Promise<void>): Promise<void> {
  const startedAt = performance.now();
  await work();
  console.log(`${what} took ${Math.round((performance.now() - startedAt) / 1000)} s`);
}

async function unitTests(): Promise<void> {
  const files = testFiles(allFiles);
  const units = files.filter((file) => !file.startsWith('qemu-tests/scenarios/'));
  const program = path.join(checkout, 'out/test-agent');
  const maker = path.join(import.meta.dirname, 'test-agent.ts');
  if ((await start(maker, program)) !== 0) throw new Error('the agent for the tests was not built');
  await buildExecutables();
  console.log(`unit tests: ${units.length} files`);
  await runFiles(lanesOf(units), { TRIVET_TEST_PROGRAM: path.join(program, 'trivet.cjs') });
}

/**
 * Tests with agents mostly wait, so two of them run beside two other tests. The builder's tests and the
 * simulations only compute. They get the processor time that the others leave (see `onlyComputes`).
 */
function lanesOf(units: readonly string[]): readonly (readonly string[])[] {
  const hasAgents = (file: string): boolean => /\/(integration|process-faults|up)\//.test(file);
  const [agents, others] = [units.filter(hasAgents), units.filter((file) => !hasAgents(file))];
  return [
    agents.filter((_, index) => index % 2 === 0),
    agents.filter((_, index) => index % 2 === 1),
    others.filter(onlyComputes),
    others.filter((file) => !onlyComputes(file)),
  ];
}

/** Whether a test file can run with a low priority, because none of its tests races against a timer. */
function onlyComputes(file: string): boolean {
  return /^image\/(?!cli\/|flash\/|up\/)|^runtime\/(tests\/simulation|raft|kubernetes\/apiserver\/kinds)\//.test(
    file,
  );
}

/**
 * Compiles the executables for the builder's tests in advance, because this can take longer than the tests'
 * time limits. Later runs find the result in the builder's cache.
 */
async function buildExecutables(): Promise<void> {
  console.log('executables of both architectures');
  await Promise.all(['x86_64', 'arm64'].map((name) => trivet('binary', '--arch', name)));
}

/**
 * Builds the images for the scenarios.
 * @returns false when a build fails, because the scenarios cannot run without all images.
 */
async function buildImages(recipes: readonly string[]): Promise<boolean> {
  console.log('images for the scenarios');
  for (const recipe of recipes) if (!(await trivet('build', recipe))) return false;
  return true;
}

/** Runs a command of the builder. If it fails, that counts as one failed test. */
async function trivet(...words: readonly string[]): Promise<boolean> {
  const code = await start('image/main.ts', ...words, '--json');
  if (code === 0) return true;
  console.log(`FAILED  trivet ${words.join(' ')} ended with ${code}`);
  sums.failed += 1;
  return false;
}

/**
 * Builds the images, then calls `work` with the environment variables that the scenarios need. One of them
 * names a directory in which a scenario can save machines for other scenarios. If a build fails, `work` is
 * not called.
 */
async function withImages(
  recipes: readonly string[],
  work: (environment: Record<string, string>) => Promise<void>,
): Promise<void> {
  if (!(await buildImages(recipes))) return;
  const savedMachines = mkdtempSync(path.join(checkout, 'out', 'saved-machines-'));
  try {
    await work({ TRIVET_IMAGE_IS_BUILT: '1', TRIVET_SAVED_MACHINES: savedMachines });
  } finally {
    rmSync(savedMachines, { recursive: true, force: true });
  }
}

async function scenarios(): Promise<void> {
  const files = testFiles('qemu-tests/scenarios/**/*.test.ts');
  console.log(`scenarios on virtual machines: ${files.length}`);
  await withImages([aloneRecipe], (environment) => runFiles([files], environment));
}

async function longTests(): Promise<void> {
  const files = [...testFiles(longFiles, []), ...partlyLongFiles()];
  console.log(`long tests: ${files.length} files`);
  await withImages([cloudRecipe, aloneRecipe], (environment) =>
    runFiles([files], { ...environment, TRIVET_LONG_TESTS: '1' }),
  );
}

async function main(parts: readonly string[]): Promise<void> {
  const startedAt = performance.now();
  // Cache compiled code, because hundreds of agents and commands start from the same sources. Without the
  // cache, compiling them is two fifths of an agent's work.
  const compileCache = mkdtempSync(path.join(tmpdir(), 'trivet-compile-cache-'));
  process.env.NODE_COMPILE_CACHE = compileCache;
  try {
    if (parts.length === 0 || parts.includes('--unit')) await timed('unit tests', unitTests);
    if (parts.length === 0 || parts.includes('--vm')) await timed('scenarios', scenarios);
    if (parts.includes('--long')) await timed('long tests', longTests);
  } catch (error) {
    console.log(`FAILED  the test runner: ${messageOf(error)}`);
    sums.failed += 1;
  } finally {
    rmSync(compileCache, { recursive: true, force: true });
  }
  console.log(`\nall tests took ${Math.round((performance.now() - startedAt) / 1000)} s`);
  console.log(`${sums.passed} passed, ${sums.failed} failed`);
  process.exitCode = sums.failed === 0 ? 0 : 1;
}

const parts = process.argv.slice(2);
const unknown = parts.filter((part) => !['--unit', '--vm', '--long'].includes(part));
if (unknown.length === 0) {
  await main(parts);
} else {
  console.error(`npm test: unknown option ${unknown.join(' ')}. Use: npm test -- --unit, --vm or --long`);
  process.exitCode = 2;
}
