/**
 * `npm test` and `npm run test:long`; docs/testing.md describes their arguments. The last line has the
 * totals: `N passed, N failed`.
 */

import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import path from 'node:path';
import { messageOf } from '../../runtime/base/message-of.ts';
import { listChangedFiles } from './runner/affected-files.ts';
import { chooseFiles } from './runner/choose-files.ts';
import { type Job, planLanes, planLongLanes } from './runner/plan-lanes.ts';
import { prepareLongRun, prepareRun } from './runner/prepare-run.ts';
import { Report } from './runner/report.ts';
import { runJob } from './runner/run-job.ts';
import { runLanes } from './runner/run-lanes.ts';
import { secondTries } from './runner/second-tries.ts';
import { readSources, type SourceFile } from './sources.ts';

const checkout = path.resolve(import.meta.dirname, '../..');
const progressMilliseconds = 30_000;

async function main(files: readonly SourceFile[], isLong: boolean): Promise<void> {
  const lanes = isLong ? planLongLanes(files) : planLanes(files);
  const report = new Report(console.log);
  const stop = new AbortController();
  for (const name of ['SIGTERM', 'SIGINT']) process.once(name, () => stop.abort(new Error('it was stopped')));
  const { signal } = stop;
  mkdirSync(path.join(checkout, 'out'), { recursive: true });
  const directory = mkdtempSync(path.join(checkout, 'out/test-run-'));
  try {
    const environment = {
      ...prepareRun(directory),
      ...(isLong ? prepareLongRun(files.map(({ text }) => text)) : {}),
    };
    const options = { directory: checkout, environment, signal, isLong };
    const running = new Set<Job>();
    const run = (job: Job) => {
      running.add(job);
      return runJob(job, { ...options, onText: report.follow(job) }).finally(() => running.delete(job));
    };
    using _progress = setInterval(
      () => report.progress(files.length, process.uptime(), [...running]),
      progressMilliseconds,
    );
    await runLanes(lanes, { run, report, signal, secondTries });
  } catch (error) {
    report.fail(`the test runner: ${messageOf(error)}`);
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
  process.exitCode = report.end(process.uptime()) ? 0 : 1;
}

const choice = chooseFiles(readSources(checkout), process.argv.slice(2), (commit) =>
  listChangedFiles(checkout, commit),
);
if (choice.kind === 'usage') {
  console.error(choice.message);
  process.exitCode = 2;
} else {
  const { files, isLong } = choice;
  console.log(`test files: ${files.length}`);
  await main(files, isLong);
}
