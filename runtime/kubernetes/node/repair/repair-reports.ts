/** Reports repairs of the engine in the log, in `trivet status`, and as events of the Node. */

import * as z from 'zod';
import { type Clock, timeOf } from '../../../base/clock.ts';
import { RecordFile } from '../../../base/files/record-file.ts';
import type { Log } from '../../../base/logging/log.ts';
import { defineRecord } from '../../../base/records/record.ts';
import { type EventsOptions, eventRecorder } from '../../client/machinery/record-events.ts';

const schema = z.array(z.object({ atMs: z.number(), message: z.string(), hasEvent: z.boolean() }));
type Report = z.infer<typeof schema>[number];

export const repairsRecord = defineRecord({
  title: 'the recent repairs of the engine',
  place: { file: 'engine-repairs.json' },
  version: 1,
  schema: schema,
  empty: null,
  whenDamaged: 'useEmpty',
});

const shownMilliseconds = 24 * 3_600_000;
/** Above this number, the oldest reports are forgotten. */
const maxReports = 4;

export class RepairReports {
  readonly #file: RecordFile<Report[]>;
  readonly #clock: Clock;
  readonly #log: Log;
  #publish: ((report: Report) => Promise<void>) | null = null;

  constructor(file: string, clock: Clock, log: Log) {
    this.#file = new RecordFile(file, repairsRecord);
    this.#clock = clock;
    this.#log = log;
  }

  add(message: string): void {
    const report = { atMs: this.#clock.wallNow(), message, hasEvent: false };
    this.#log.warn(textOf(report));
    this.#save([...this.#all().filter((one) => one.message !== message), report].slice(-maxReports));
    void this.#publish?.(report);
  }

  warnings(): readonly string[] {
    return this.#all()
      .filter(({ atMs }) => Math.abs(this.#clock.wallNow() - atMs) < shownMilliseconds)
      .map(textOf);
  }

  /** Writes an event for each report, past and future, as soon as the API answers. */
  publishTo(client: EventsOptions['client'], nodeName: string, signal: AbortSignal): void {
    const record = eventRecorder({
      client,
      component: 'kubelet',
      nodeName,
      clock: this.#clock,
      log: this.#log,
      signal,
    });
    // `kubectl describe node` also finds events whose UID is the node's name.
    const node = { apiVersion: 'v1', kind: 'Node', metadata: { name: nodeName, uid: nodeName } };
    this.#publish = async (report) => {
      await record(node, {
        type: 'Warning',
        reason: 'EngineRepaired',
        message: textOf(report),
        outlastsOutage: true,
      });
      if (!signal.aborted)
        this.#save(this.#all().map((one) => (one === report ? { ...one, hasEvent: true } : one)));
    };
    for (const report of this.#all()) if (!report.hasEvent) void this.#publish(report);
  }

  #all(): readonly Report[] {
    return this.#file.value ?? [];
  }

  /** On a full disk, the reports stay in memory. */
  #save(reports: Report[]): void {
    this.#file.write(reports).catch(() => {});
  }
}

function textOf({ atMs, message }: Report): string {
  return `The container engine was repaired at ${timeOf(atMs)}. ${message}`;
}
