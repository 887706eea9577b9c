/** Keeps this machine's recent requests on its own disk, so that requests also work without a quorum. */

import * as z from 'zod';
import { RecordFile } from '../../../base/files/record-file.ts';
import { defineRecord } from '../../../base/records/record.ts';
import { type Outcome, outcomeSchema } from '../format/report.ts';
import { recentRequests } from './recent-requests.ts';

/** The last request is at the top level. */
const fileSchema = outcomeSchema.extend({ bootId: z.string(), earlier: z.array(outcomeSchema).default([]) });

export const requestLogRecord = defineRecord({
  title: 'the recent requests of the fleet',
  place: { file: 'fleet-request.json' },
  version: 1,
  schema: fileSchema,
  empty: null,
  // A request may then run once more. A refusal would also stop the requests that repair a remote machine.
  whenDamaged: 'useEmpty',
});

export class RequestLog {
  /** The highest number comes first. */
  outcomes: readonly Outcome[] = [];
  readonly #file: RecordFile<z.infer<typeof fileSchema>>;
  readonly #bootId: string;

  constructor(file: string, bootId: string) {
    this.#file = new RecordFile(file, requestLogRecord);
    this.#bootId = bootId;
    if (this.#file.value === null) return;
    const { bootId: before, earlier, ...last } = this.#file.value;
    this.outcomes = [last, ...earlier].map((one) => afterStart(one, before !== bootId));
  }

  /** Changes `outcomes` at once, and resolves when they are on the disk. */
  keep(outcome: Outcome): Promise<void> {
    const others = this.outcomes.filter(({ number }) => number !== outcome.number);
    const [last = outcome, ...older] = [outcome, ...others].sort((a, b) => b.number - a.number);
    const earlier = recentRequests(older, last.time ?? 0);
    this.outcomes = [last, ...earlier];
    return this.#file.write({ ...last, bootId: this.#bootId, earlier });
  }
}

function afterStart(outcome: Outcome, hasRebooted: boolean): Outcome {
  if (outcome.state !== 'running') return outcome;
  return outcome.action === 'restart' && hasRebooted
    ? { ...outcome, state: 'done', text: 'The machine has restarted.' }
    : {
        ...outcome,
        state: 'failed',
        text: 'The agent stopped before it had finished: send the request again.',
      };
}
