/**
 * `npm run powercut -- [--cuts N] [--seed S] [--jobs J] [--json] [--pods local|booted]`: cuts the power of
 * machines under load, and checks that no acknowledged write is lost. With `--pods`, it checks that
 * applications return. The exit code is 1 if something was lost or another error
 * occurred, and 2 for wrong usage.
 */
import { randomInt } from 'node:crypto';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { canStartPrivateHosts } from '../../runtime/base/private-host/private-host.ts';
import { readNumber, readWords, runCommand, UsageError } from '../long-command.ts';
import { buildSingleNodeImage } from './image.ts';
import { cutPods, type PodCutOptions } from './pods/cut-pods.ts';
import { describeCut, runCuts, runDirectory, summarize } from './run.ts';

const maxCuts = 100_000;
const maxJobs = 16;

function readOptions(words: readonly string[]) {
  const options = {
    cuts: { type: 'string', default: '20' },
    seed: { type: 'string', default: String(randomInt(1_000_000)) },
    jobs: { type: 'string', default: '1' },
    json: { type: 'boolean', default: false },
    pods: { type: 'string' },
  } as const;
  const values = readWords(words, options);
  const { pods } = values;
  if (pods !== undefined && pods !== 'local' && pods !== 'booted')
    throw new UsageError(`--pods ${pods}: choose local or booted`);
  if (pods !== undefined && values.jobs !== '1')
    throw new UsageError('--pods uses one machine: leave out --jobs');
  if (pods === 'local' && !canStartPrivateHosts())
    throw new UsageError('--pods local needs root: use sudo, or --pods booted');
  return {
    pods: pods as PodCutOptions['site'] | undefined,
    cuts: readNumber('cuts', values.cuts, 1, maxCuts),
    seed: readNumber('seed', values.seed, 0, 2 ** 31),
    jobs: readNumber('jobs', values.jobs, 1, maxJobs),
    json: values.json,
  };
}

async function main(): Promise<void> {
  const { cuts, seed, jobs, json, pods } = readOptions(process.argv.slice(2));
  const say = (line: string): void => void (json ? process.stderr : process.stdout).write(`${line}\n`);
  if (pods !== undefined) return await runPodCuts({ site: pods, cuts, seed, say }, json);
  say(`seed ${seed}: building the image`);
  const image = await buildSingleNodeImage();
  const directory = runDirectory(tmpdir(), seed);
  mkdirSync(directory, { recursive: true });
  const startedAt = performance.now();
  const result = await runCuts({
    image,
    directory,
    cuts,
    jobs,
    seed,
    onCut: (report, done) => say(describeCut(report, done, cuts)),
  });
  const seconds = (performance.now() - startedAt) / 1000;
  if (json) {
    const reports = result.reports.map(({ cut: { fate, unflushed, lost }, ...report }) => ({
      ...report,
      fate,
      unflushed,
      lost,
    }));
    process.stdout.write(
      `${JSON.stringify({ seed, seconds, reports, losses: result.losses, failures: result.failures }, null, 2)}\n`,
    );
  } else {
    process.stdout.write(summarize(result, seconds));
  }
  if (result.losses.length === 0 && result.failures.length === 0) {
    rmSync(directory, { recursive: true, force: true });
    return;
  }
  // Keep the disks. The seed does not determine the exact moment of a cut, so it is not enough to reproduce
  // the failure.
  say(`seed ${seed}; files kept in ${directory}`);
  process.exitCode = 1;
}

async function runPodCuts(options: Omit<PodCutOptions, 'directory'>, json: boolean): Promise<void> {
  const { seed, cuts, say } = options;
  const directory = mkdtempSync(path.join(tmpdir(), 'trivet-cuts-'));
  say(`seed ${seed}; after an error, the files stay in ${directory}`);
  const returnSeconds = await cutPods({ ...options, directory });
  rmSync(directory, { recursive: true });
  const sorted = returnSeconds.toSorted((a, b) => a - b).map((seconds) => seconds.toFixed(1));
  say(
    `${cuts} cuts, and all applications returned: median ${sorted[sorted.length >> 1]} s, longest ${sorted.at(-1)} s`,
  );
  if (json) process.stdout.write(`${JSON.stringify({ seed, cuts, returnSeconds }, null, 2)}\n`);
}

runCommand('powercut', main);
