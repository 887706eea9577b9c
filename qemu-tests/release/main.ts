/**
 * `npm run release:check`: runs the checks that have not passed for this version, and records each result.
 */
import { execFileSync } from 'node:child_process';
import { appendFileSync, mkdirSync, mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { checkout, version } from '../../image/base/checkout.ts';
import { belongsToRun } from '../../image/dev/runner/choose-files.ts';
import { prepareLongRun, prepareRun } from '../../image/dev/runner/prepare-run.ts';
import { runNode } from '../../image/dev/runner/run-job.ts';
import { readSources } from '../../image/dev/sources.ts';
import { readNumber, readWords, recipeNames, runCommand } from '../long-command.ts';
import { type Check, listChecks } from './checks.ts';
import { judge } from './judge.ts';
import { addResult, type Result, readRecord } from './record.ts';
import { chooseChecks, runChecks } from './schedule.ts';

const recordFile = `qemu-tests/release/results/${version}.tsv`;
const logDirectory = 'out/release-check';
const help = `npm run release:check -- [options]

  --list         print the recorded results, and run nothing
  --only TEXTS   the checks whose name contains one of these texts, separated by commas
  --again        also run the checks that have passed
  --jobs N       the number of small checks that run at a time (default: 1)
  --minutes N    start no check after this time
  --shard K/N    run one of N parts, for several computers
  --allow-skipped
                 exit with 0 although tests were skipped; they are still not recorded as passed

Ctrl-C stops the run, and the same command continues it. Results: ${recordFile}
The exit code is 0 if all chosen checks have passed.
`;

async function main(): Promise<void> {
  const flag = { type: 'boolean', default: false } as const;
  const values = readWords(process.argv.slice(2), {
    list: flag,
    again: flag,
    'allow-skipped': flag,
    help: flag,
    only: { type: 'string' },
    jobs: { type: 'string', default: '1' },
    minutes: { type: 'string', default: '100000' },
    shard: { type: 'string', default: '1/1' },
  });
  if (values.help) return void process.stdout.write(help);
  const limits = {
    jobs: readNumber('jobs', values.jobs, 1, 16),
    minutes: readNumber('minutes', values.minutes, 1, 100_000),
  };
  process.chdir(checkout);
  const longFiles = readSources(checkout).filter((file) => belongsToRun(file, true));
  const { scripts } = JSON.parse(readFileSync('package.json', 'utf8'));
  const all = listChecks({ longFiles, recipes: recipeNames(), scripts });
  const chosen = chooseChecks(all, values.only?.split(',') ?? [], values.shard);
  const results = readRecord(recordFile);
  if (values.again && !values.list) results.clear();
  const isOpen = ({ name }: Check): boolean => results.get(name)?.outcome !== 'passed';
  // New checks come first, so that a slow failure does not use up every continued run.
  const due = chosen.filter(isOpen).sort((a, b) => Number(results.has(a.name)) - Number(results.has(b.name)));
  if (values.list) for (const { name } of chosen) console.log(describe(name, results.get(name)));
  else if (due.length > 0) await runDue(due, limits, results);
  console.log(summarize(chosen.map(({ name }) => results.get(name))));
  const isExcused = ({ name }: Check) => values['allow-skipped'] && results.get(name)?.outcome === 'skipped';
  process.exitCode = chosen.filter(isOpen).every(isExcused) ? 0 : 1;
}

async function runDue(
  due: readonly Check[],
  { jobs, minutes }: { readonly jobs: number; readonly minutes: number },
  results: Map<string, Result>,
): Promise<void> {
  const commit = git('rev-parse', '--short=8', 'HEAD');
  requireUnchanged(commit);
  execFileSync('sh', ['image/dev/prepare.sh', 'long'], { stdio: 'inherit' });
  for (const directory of [logDirectory, path.dirname(recordFile)]) mkdirSync(directory, { recursive: true });
  using shared = mkdtempDisposableSync(path.resolve('out/test-run-'));
  const ofTests = {
    ...prepareRun(shared.path),
    ...prepareLongRun(due.flatMap(({ source }) => source ?? [])),
  };
  const stop = new AbortController();
  for (const name of ['SIGTERM', 'SIGINT', 'SIGHUP']) process.on(name, () => stop.abort());
  const { signal } = stop;
  const run = async ({ name, words, source }: Check): Promise<void> => {
    requireUnchanged(commit);
    const log = path.join(logDirectory, `${name.replace(/[^\w.]+/g, '-')}.log`);
    const environment = source === null ? {} : ofTests;
    writeFileSync(log, `# ${name} on ${commit}, TRIVET_SEED=${ofTests.TRIVET_SEED}\n`);
    console.log(`started ${name}`);
    const onText = (text: string): void => appendFileSync(log, text);
    const ended = await runNode(words, 0, {
      directory: checkout,
      environment,
      signal,
      onText,
      isLong: true,
      killsLeftovers: true,
    });
    if (signal.aborted) return;
    const result = { ...judge(source !== null, ended), seconds: ended.seconds, commit };
    addResult(recordFile, name, result);
    results.set(name, result);
    console.log(describe(name, result) + (result.outcome === 'failed' ? `\n        see ${log}` : ''));
  };
  await runChecks(due, { jobs, run, mayStart: () => !signal.aborted && process.uptime() < minutes * 60 });
}

/** A result must belong to the commit that it names. */
function requireUnchanged(commit: string): void {
  const [changed] = git('diff', '--name-only', commit, '--', `:!${recordFile}`).split('\n');
  if (changed)
    throw new Error(`${changed} differs from commit ${commit}: commit it, and repeat the command.`);
}

function git(...words: string[]): string {
  return execFileSync('git', words, { encoding: 'utf8' }).trim();
}

function describe(name: string, result: Result | undefined): string {
  if (result === undefined) return `not run ${name}`;
  const { outcome, seconds, commit, remark } = result;
  return `${outcome.padEnd(8)}${name}  ${Math.round(seconds)} s, ${commit}  ${remark}`.trimEnd();
}

function summarize(results: readonly (Result | undefined)[]): string {
  const counts = ['passed', 'failed', 'skipped', undefined].map(
    (outcome) => `${results.filter((one) => one?.outcome === outcome).length} ${outcome ?? 'not run'}`,
  );
  const minutes = results.reduce((sum, one) => sum + (one?.seconds ?? 0) / 60, 0);
  return `${counts.join(', ')}; together they took ${Math.round(minutes)} minutes`;
}

runCommand('release:check', main);
