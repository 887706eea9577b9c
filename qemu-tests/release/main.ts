/**
 * `npm run release:check`: runs the checks that have no result for this code, and records each result.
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
import { hashOfCode } from './code-hash.ts';
import { judge } from './judge.ts';
import { knownFaults } from './known-faults.ts';
import { isInGate } from './levels.ts';
import { requirePackagedQemu } from './packaged-qemu.ts';
import { addResult, elapsedSeconds, readRecord } from './record.ts';
import { chooseChecks, runChecks } from './schedule.ts';
import { decideVerdict, states, type Verdict } from './verdict.ts';

const recordFile = `qemu-tests/release/results/${version}.tsv`;
const logDirectory = 'out/release-check';
const help = `npm run release:check -- [options]

  --list         print the recorded results, and run nothing
  --only TEXTS   the checks whose name contains one of these texts, separated by commas
  --rotation     the checks outside the gate, beginning with those that have waited longest
  --again        also run the checks that have a result; an earlier failure still counts
  --jobs N       the number of CPUs that small checks share (default: 2)
  --minutes N    start no check after this time
  --shard K/N    run one of N parts, for several computers
  --allow-skipped
                 exit with 0 although tests were skipped; they are still not recorded as passed

Ctrl-C stops the run, and the same command continues it. Results: ${recordFile}
The exit code is 0 if all chosen checks have passed with this code, or failed by a known fault.
`;

async function main(): Promise<void> {
  const flag = { type: 'boolean', default: false } as const;
  const values = readWords(process.argv.slice(2), {
    list: flag,
    again: flag,
    rotation: flag,
    'allow-skipped': flag,
    help: flag,
    only: { type: 'string' },
    jobs: { type: 'string', default: '2' },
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
  const code = hashOfCode(checkout);
  let record = readRecord(recordFile);
  const verdictOf = ({ name }: Check): Verdict => decideVerdict({ check: name, code }, record, knownFaults);
  // A failure in the rotation also stops a release of that code.
  const ofLevel = all.filter((check) =>
    values.rotation ? !isInGate(check) : isInGate(check) || verdictOf(check).state === 'failed',
  );
  const chosen = chooseChecks(ofLevel, values.only?.split(',') ?? [], values.shard);
  const due = chosen.filter(
    (check) => values.again || ['not run', 'skipped'].includes(verdictOf(check).state),
  );
  const lastRunOf = ({ name }: Check): number => record.findLastIndex(({ check }) => check === name);
  if (values.rotation) due.sort((a, b) => lastRunOf(a) - lastRunOf(b));
  if (!values.list && due.length > 0) await runDue(due, limits, code);
  record = readRecord(recordFile);
  for (const check of chosen) {
    const verdict = verdictOf(check);
    if (values.list || !['passed', 'not run'].includes(verdict.state))
      console.log(describe(check.name, verdict));
  }
  const runs = record.filter((run) => run.code === code && chosen.some(({ name }) => name === run.check));
  console.log(`code ${code}: ${summarize(chosen.map(verdictOf), elapsedSeconds(runs))}`);
  const accepted = ['passed', 'known', ...(values['allow-skipped'] ? ['skipped'] : [])];
  process.exitCode = chosen.every((check) => accepted.includes(verdictOf(check).state)) ? 0 : 1;
}

async function runDue(
  due: readonly Check[],
  { jobs, minutes }: { readonly jobs: number; readonly minutes: number },
  code: string,
): Promise<void> {
  execFileSync('sh', ['image/dev/prepare.sh', 'long'], { stdio: 'inherit' });
  const qemu = requirePackagedQemu();
  for (const directory of [logDirectory, path.dirname(recordFile)]) mkdirSync(directory, { recursive: true });
  using shared = mkdtempDisposableSync(path.resolve('out/test-run-'));
  const ofTests = {
    ...prepareRun(shared.path),
    ...prepareLongRun(due.flatMap(({ source }) => source ?? [])),
  };
  const seed = ofTests.TRIVET_SEED!;
  const stop = new AbortController();
  for (const name of ['SIGTERM', 'SIGINT', 'SIGHUP']) process.on(name, () => stop.abort());
  const { signal } = stop;
  const run = async ({ name, words, source }: Check): Promise<void> => {
    requireUnchanged(code);
    const log = path.join(logDirectory, `${name.replace(/[^\w.]+/g, '-')}-${seed}.log`);
    // An image that was built earlier would not belong to this code.
    const environment = {
      ...(source !== null && ofTests),
      TRIVET_TEST_RUN: shared.path,
      TRIVET_IMAGE_IS_BUILT: '',
    };
    writeFileSync(log, `# ${name} on ${code}, TRIVET_SEED=${seed}\n`);
    console.log(`started ${name}`);
    const onText = (text: string): void => appendFileSync(log, text);
    const seeded = words.map((word) => (word === 'SEED' ? seed : word));
    const ended = await runNode(seeded, 0, {
      directory: checkout,
      environment,
      signal,
      onText,
      isLong: true,
      killsLeftovers: true,
    });
    if (signal.aborted) return;
    requireUnchanged(code);
    const date = new Date().toISOString();
    const result = {
      ...judge(source !== null, ended),
      check: name,
      code,
      seconds: ended.seconds,
      date,
      seed,
      qemu,
    };
    addResult(recordFile, result);
    const verdict = decideVerdict(result, [result], knownFaults);
    console.log(describe(name, verdict) + (verdict.state === 'failed' ? `\n        see ${log}` : ''));
  };
  await runChecks(due, { jobs, run, mayStart: () => !signal.aborted && process.uptime() < minutes * 60 });
}

/** A result must belong to the code that it names. */
function requireUnchanged(code: string): void {
  if (hashOfCode(checkout) !== code)
    throw new Error('The code has changed during the run: see git status, and repeat the command.');
}

function describe(name: string, { state, seconds, remark }: Verdict): string {
  return `${state.padEnd(8)}${name}  ${state === 'not run' ? '' : `${Math.round(seconds)} s`}  ${remark}`.trimEnd();
}

function summarize(verdicts: readonly Verdict[], elapsed: number): string {
  const counts = states.map((state) => `${verdicts.filter((one) => one.state === state).length} ${state}`);
  const minutes = verdicts.reduce((sum, { seconds }) => sum + seconds / 60, 0);
  return `${counts.join(', ')}; ${Math.round(elapsed / 60)} minutes on the clock, ${Math.round(minutes)} as the sum of the checks`;
}

runCommand('release:check', main);
