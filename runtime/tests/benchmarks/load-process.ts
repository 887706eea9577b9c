/**
 * Runs the benchmark's client in a process of its own. `LoadClient` sends jobs to it, one at a time, and gets
 * the results as messages.
 */

import { messageOf } from '../../base/message-of.ts';
import { fault, watchFanOut } from './load-faults.ts';
import { fill, type Job, type Measured, puts, runLoad } from './load-jobs.ts';

function run(job: Job): Promise<Measured> {
  switch (job.kind) {
    case 'fill':
      return fill(job);
    case 'load':
      return runLoad(job);
    case 'puts':
      return puts(job);
    case 'watch':
      return watchFanOut(job);
    case 'fault':
      return fault(job);
  }
}

process.on('message', (job: Job) => {
  run(job).then(
    (measured) => process.send?.({ measured }),
    (error: unknown) => process.send?.({ error: messageOf(error) }),
  );
});
