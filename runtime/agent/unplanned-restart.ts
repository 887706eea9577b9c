/**
 * Notices that the machine has started without a shutdown. The agent records the kernel's boot ID when it
 * starts, and marks the record when it is told to stop. An unmarked record of another boot means a crash.
 */

import path from 'node:path';
import * as z from 'zod';
import { bootIdFile, readBootId } from '../base/boot-id.ts';
import { writeFileDurably } from '../base/files/durable.ts';
import { readOrEmpty } from '../base/files/optional-files.ts';
import { readdirSync, readFileSync, rmSync, statSync } from '../base/host/files.ts';
import { os } from '../base/host/system.ts';
import { dateNow } from '../base/host/time.ts';
import { fileSlots } from '../base/local-node.ts';
import { defineRecord } from '../base/records/record.ts';

const recordSchema = z.object({
  bootId: z.string(),
  isStopped: z.boolean(),
  /** Facts about the end of the boot before `bootId`; null after a shutdown. */
  crash: z.object({ lastWriteMs: z.number(), byWatchdog: z.boolean() }).nullable(),
});
type BootRecord = z.infer<typeof recordSchema>;

export const bootRecord = defineRecord({
  title: 'the record of the last boot',
  place: { file: 'boot.json' },
  version: 1,
  schema: recordSchema,
  empty: null,
  whenDamaged: 'useEmpty',
});

export interface Boot {
  readonly id: string;
  readonly byWatchdog: boolean;
  readonly uptimeMilliseconds: number;
}

/** `WDIOF_CARDRESET` in linux/watchdog.h. Not every driver reports it. */
const watchdogReset = 0x20;
/** `trivet status` mentions the restart for this long. */
const shownMilliseconds = 7 * 24 * 3_600_000;

export function readBoot(): Boot {
  return {
    id: readBootId(),
    byWatchdog: (Number(readOrEmpty('/sys/class/watchdog/watchdog0/bootstatus')) & watchdogReset) !== 0,
    // A local node with slots shares the computer's uptime, and gets a new file with its ID at each boot.
    uptimeMilliseconds: fileSlots === null ? os.uptime() * 1000 : dateNow() - statSync(bootIdFile).mtimeMs,
  };
}

/** Call this before the datastore opens, because the times of its files tell when the machine stopped. */
export function recordStart(dataDirectory: string, { id, byWatchdog } = readBoot()): void {
  const before = readRecord(dataDirectory);
  if (before?.bootId === id) writeRecord(dataDirectory, { ...before, isStopped: false });
  else {
    const crash = before?.isStopped === false ? { lastWriteMs: lastWrite(dataDirectory), byWatchdog } : null;
    writeRecord(dataDirectory, { bootId: id, isStopped: false, crash });
  }
}

export function recordStop(dataDirectory: string): void {
  const record = readRecord(dataDirectory);
  if (record !== null) writeRecord(dataDirectory, { ...record, isStopped: true });
}

/** Returns one text if this boot followed a crash. The start is computed now, because clocks are set late. */
export function explainRestart(
  dataDirectory: string,
  boot = readBoot(),
  nowMilliseconds = dateNow(),
): readonly string[] {
  const { bootId, crash = null } = readRecord(dataDirectory) ?? {};
  if (bootId !== boot.id || crash === null || boot.uptimeMilliseconds > shownMilliseconds) return [];
  const cause = crash.byWatchdog
    ? 'it hung, and its watchdog reset it'
    : 'it lost power, was reset by a person or its watchdog, or its kernel crashed';
  return [
    `This machine started at ${minuteOf(nowMilliseconds - boot.uptimeMilliseconds)} without a shutdown: ${cause}. It last stored data at about ${minuteOf(crash.lastWriteMs)}. For its last messages: trivet logs --previous`,
  ];
}

function lastWrite(dataDirectory: string): number {
  const logs = path.join(dataDirectory, 'log');
  const files = (attempt(() => readdirSync(logs)) ?? []).map((name) => path.join(logs, name));
  return Math.max(
    ...[fileIn(dataDirectory), ...files].map((file) => attempt(() => statSync(file).mtimeMs) ?? 0),
  );
}

function minuteOf(milliseconds: number): string {
  return `${new Date(milliseconds).toISOString().slice(0, 16).replace('T', ' ')} UTC`;
}

function readRecord(dataDirectory: string): BootRecord | null {
  return attempt(() => bootRecord.decode(readFileSync(fileIn(dataDirectory), 'utf8')));
}

function writeRecord(dataDirectory: string, record: BootRecord): void {
  attempt(() => {
    try {
      writeFileDurably(fileIn(dataDirectory), `${bootRecord.encode(record)}\n`);
    } catch {
      // An outdated record would report a crash that never happened.
      rmSync(fileIn(dataDirectory));
    }
  });
}

function fileIn(dataDirectory: string): string {
  return path.join(dataDirectory, 'boot.json');
}

/** The record only informs people, so a damaged file or a full disk must not stop the agent. */
function attempt<Result>(run: () => Result): Result | null {
  try {
    return run();
  } catch {
    return null;
  }
}
