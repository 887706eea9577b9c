/**
 * `npm run faults -- --runs N [--seed S] [--size NODES] [--json]`: runs clusters of real agents under faults.
 * Run number n has the seed S + n - 1, so a single run can be repeated with its `--seed`, its `--size` and
 * `--runs 1`. The exit code is 1 if a run found a problem.
 */
import { randomInt } from 'node:crypto';
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { messageOf } from '../../base/message-of.ts';
import { type RunReport, removeEvidence, runOnce } from './run.ts';
import { hideRun, isInside, runInside, sandboxWords } from './sandbox.ts';

class UsageError extends Error {}

const maxRuns = 100_000;

const help = `npm run faults -- [options]

Runs clusters of real agents under faults, and checks that no acknowledged write is lost.

  --runs N   the number of runs (default: 5)
  --seed S   the seed of the first run; the same seed gives the same faults (default: random)
  --size N   the number of nodes, 3 to 7 (default: 3 and 5 by turns)
  --json     print the reports as JSON
  --help     print this text
`;

interface Options {
  readonly runs: number;
  readonly seed: number;
  /** The number of nodes. If it is null, runs with three and with five nodes alternate. */
  readonly size: number | null;
  readonly json: boolean;
}

function readNumber(name: string, text: string, least: number, most: number): number {
  const number = Number(text);
  if (Number.isInteger(number) && number >= least && number <= most) return number;
  throw new UsageError(`--${name} ${text}: it must be a whole number from ${least} to ${most}`);
}

/** Returns null if only the help is wanted. */
function readOptions(args: string[]): Options | null {
  const options = {
    runs: { type: 'string', default: '5' },
    seed: { type: 'string' },
    size: { type: 'string' },
    json: { type: 'boolean', default: false },
    help: { type: 'boolean', default: false },
  } as const;
  const parse = () => parseArgs({ args, options, strict: true }).values;
  let values: ReturnType<typeof parse>;
  try {
    values = parse();
  } catch (error) {
    throw new UsageError(messageOf(error));
  }
  if (values.help) return null;
  return {
    runs: readNumber('runs', values.runs, 1, maxRuns),
    seed: values.seed === undefined ? randomInt(1_000_000) : readNumber('seed', values.seed, 0, 2 ** 31),
    size: values.size === undefined ? null : readNumber('size', values.size, 3, 7),
    json: values.json,
  };
}

function describe(report: RunReport, number: number, runs: number): string {
  const { seed, size, acknowledged, unknown, reads, events, ended, healSeconds, faults, problems } = report;
  const verdict = problems.length === 0 ? 'ok    ' : 'FAILED';
  const seen = `${acknowledged} writes acknowledged, ${unknown} in doubt, ${reads} reads, ${events} watch events`;
  const restarts = ended === 0 ? '' : `, agents exited unexpectedly ${ended} times`;
  const head = `${verdict} run ${number} of ${runs}, seed ${seed}, ${size} nodes: ${seen}, healed in ${healSeconds.toFixed(1)} s${restarts}`;
  return [
    head,
    `       ${faults.join('; ')}`,
    ...problems.slice(0, 20).map((each) => `       ! ${each}`),
  ].join('\n');
}

async function performRuns({ runs, seed, size, json }: Options): Promise<void> {
  hideRun();
  const startedAt = performance.now();
  const base = mkdtempSync(path.join(tmpdir(), 'trivet-faults-'));
  const reports: RunReport[] = [];
  for (let number = 1; number <= runs; number += 1) {
    const directory = path.join(base, `run-${number}`);
    const report = await runOnce(seed + number - 1, size ?? (number % 2 === 1 ? 3 : 5), directory);
    reports.push(report);
    if (report.problems.length === 0) removeEvidence(directory);
    if (!json) process.stdout.write(`${describe(report, number, runs)}\n`);
  }
  const failed = reports.filter((report) => report.problems.length > 0);
  if (failed.length === 0) removeEvidence(base);
  if (json) process.stdout.write(`${JSON.stringify(reports, null, 2)}\n`);
  else process.stdout.write(summarize(reports, failed, base, (performance.now() - startedAt) / 1000));
  process.exitCode = failed.length === 0 ? 0 : 1;
}

function summarize(
  reports: readonly RunReport[],
  failed: readonly RunReport[],
  base: string,
  seconds: number,
): string {
  const sum = (of: (report: RunReport) => number): number =>
    reports.reduce((all, report) => all + of(report), 0);
  const lines = [
    `${reports.length} runs with ${sum((each) => each.faults.length)} faults in ${Math.round(seconds)} s:`,
    `${sum((each) => each.acknowledged)} writes acknowledged, ${sum((each) => each.unknown)} in doubt,`,
    `${sum((each) => each.reads)} reads, ${sum((each) => each.events)} watch events.`,
  ];
  const verdict =
    failed.length === 0
      ? 'No acknowledged write was lost, every history was linearizable, and no watch missed an event.'
      : `FAILED: ${failed.length} runs, with the seeds ${failed.map((each) => each.seed).join(', ')}. Logs and histories: ${base}`;
  return `\n${lines.join(' ')}\n${verdict}\n`;
}

async function main(): Promise<void> {
  const programArguments = process.argv.slice(2);
  const options = readOptions(programArguments);
  if (options === null) {
    process.stdout.write(help);
    return;
  }
  if (isInside()) {
    await performRuns(options);
    return;
  }
  const words = sandboxWords();
  if (words === null) {
    throw new Error(
      'this needs network namespaces: run it as root, or allow unprivileged user namespaces (sysctl kernel.unprivileged_userns_clone=1)',
    );
  }
  process.exitCode = await runInside(words, [import.meta.filename, ...programArguments]);
}

main().catch((error: unknown) => {
  process.stderr.write(`faults: ${messageOf(error)}\n`);
  process.exitCode = error instanceof UsageError ? 2 : 1;
});
