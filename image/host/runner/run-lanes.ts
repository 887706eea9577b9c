/** Runs the jobs of all lanes. Then repeats each file that has failed, once, while nothing else runs. */
import type { Job, Lane } from './plan-lanes.ts';
import type { Report } from './report.ts';
import type { FileResult } from './run-job.ts';

interface Dependencies {
  readonly run: (job: Job) => Promise<readonly FileResult[]>;
  readonly report: Report;
  readonly signal: AbortSignal;
}

/** When the signal aborts, waits for the running jobs to end, and then rejects. */
export async function runLanes(lanes: readonly Lane[], { run, report, signal }: Dependencies): Promise<void> {
  const queues = lanes.map((lane) => ({ ...lane, jobs: [...lane.jobs] }));
  const shared = queues.filter(({ takesHelp }) => takesHelp).map(({ jobs }) => jobs);
  const failed: FileResult[] = [];
  const work = async (own: Job[], others: readonly Job[][]): Promise<void> => {
    while (!signal.aborted) {
      const job = own.shift() ?? others.toSorted((a, b) => b.length - a.length)[0]?.shift();
      if (job === undefined) return;
      const results = await run(job);
      for (const result of results) report.firstRun(result);
      failed.push(...results.filter(({ failure }) => failure !== null));
      if (results.length < job.files.length) own.unshift({ ...job, files: job.files.slice(results.length) });
    }
  };
  const workers = queues.flatMap((queue) => Array.from({ length: queue.width }, () => queue));
  const firstPhase = Promise.all(
    workers.filter(({ phase }) => phase === 'first').map(({ jobs }) => work(jobs, [])),
  );
  await Promise.all(
    workers.map(async ({ phase, jobs }) => {
      if (phase === 'any') await work(jobs, []);
      await firstPhase;
      if (phase !== 'first') await work(jobs, shared);
    }),
  );
  for (const first of failed) {
    signal.throwIfAborted();
    for (const second of await run({ files: [first.file], niceness: 0 })) report.secondRun(second, first);
  }
  signal.throwIfAborted();
}
