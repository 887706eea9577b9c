/**
 * Stores notes for the next version on the data partition. Stores the results of the last installation and
 * of the boot loader's update in /run, where `status.ts` reads them.
 */

import path from 'node:path';
import * as z from 'zod';
import { readRecordFileOrNull, readRunFile } from '../../base/files/checked-json.ts';
import { syncDirectory, writeFileDurably } from '../../base/files/durable.ts';
import { existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from '../../base/host/files.ts';
import { defineRecord } from '../../base/records/record.ts';
import { contactKinds } from './contacts.ts';
import type { DevicePaths } from './device.ts';
import type { HealthBefore } from './health.ts';
import { type SlotNote, slotNoteSchema } from './slot-note.ts';

const beforeSchema = z.object({
  wasMember: z.boolean(),
  networkDevices: z.int(),
  ranContainers: z.boolean().optional(),
  addons: z.array(z.string()).optional(),
  contacts: z.array(z.enum(contactKinds)).optional(),
});
const outcomeSchema = z.object({ ok: z.boolean(), message: z.string() });

/** The result of the last attempt to install. */
export type LastOutcome = z.infer<typeof outcomeSchema>;

export const beforeRecord = defineRecord({
  title: 'the machine’s state before an update',
  place: { file: '/var/lib/trivet-update/before.json' },
  version: 1,
  schema: z.union([beforeSchema, z.object({ leftVersion: z.string() })]) as z.ZodType<
    HealthBefore | { leftVersion: string }
  >,
  empty: null,
  whenDamaged: 'useEmpty',
});

export const slotNoteRecord = defineRecord({
  title: 'the note about the other slot',
  place: { file: '/var/lib/trivet-update/slot.json' },
  version: 1,
  schema: slotNoteSchema,
  empty: null,
  whenDamaged: 'useEmpty',
});

/**
 * Records the machine's state before the update. During the trial, `decideHealth` compares the new state with
 * this record.
 */
export function noteBefore(paths: DevicePaths, before: HealthBefore): void {
  mkdirSync(paths.notes, { recursive: true, mode: 0o700 });
  writeFileDurably(path.join(paths.notes, 'before.json'), beforeRecord.encode(before));
}

/**
 * Returns the state that `noteBefore` has recorded. Null if the note is missing or damaged. The health check
 * then skips its comparisons with the previous state.
 */
export function readBefore(paths: DevicePaths): HealthBefore | null {
  const note = readRecordFileOrNull(path.join(paths.notes, 'before.json'), beforeRecord);
  return note !== null && 'wasMember' in note ? note : null;
}

/** Replaces the note of `noteBefore`, so that the next installation forgets it. */
export function noteLeftVersion(paths: DevicePaths, leftVersion: string): void {
  mkdirSync(paths.notes, { recursive: true, mode: 0o700 });
  writeFileDurably(path.join(paths.notes, 'before.json'), beforeRecord.encode({ leftVersion }));
}

/** The version from which the machine has returned since its last installation; null if there is none. */
export function readLeftVersion(paths: DevicePaths): string | null {
  const note = readRecordFileOrNull(path.join(paths.notes, 'before.json'), beforeRecord);
  return note !== null && 'leftVersion' in note ? note.leftVersion : null;
}

export function writeSlotNote(paths: DevicePaths, note: SlotNote): void {
  mkdirSync(paths.notes, { recursive: true, mode: 0o700 });
  writeFileDurably(slotNoteFile(paths), slotNoteRecord.encode(note));
}

/** Null if it is missing or damaged. A slot without tries then counts as failed, for an unknown cause. */
export function readSlotNote(paths: DevicePaths): SlotNote | null {
  return readRecordFileOrNull(slotNoteFile(paths), slotNoteRecord);
}

/** For a step that must go on even if the data partition is full or read-only. Null removes the note. */
export function replaceSlotNote(paths: DevicePaths, note: SlotNote | null): void {
  try {
    // Removing needs no room, so a full disk keeps no outdated note.
    rmSync(slotNoteFile(paths), { force: true });
    if (note === null) syncDirectory(paths.notes);
    else writeSlotNote(paths, note);
  } catch {
    // See `readSlotNote`.
  }
}

function slotNoteFile({ notes }: DevicePaths): string {
  return path.join(notes, 'slot.json');
}

export function noteOutcome(paths: DevicePaths, outcome: LastOutcome): void {
  writeFileSync(paths.lastOutcome, JSON.stringify(outcome));
}

export function readOutcome(paths: DevicePaths): LastOutcome | null {
  return readRunFile(paths.lastOutcome, outcomeSchema);
}

export function noteBootLoaderOutcome(paths: DevicePaths, outcome: LastOutcome): void {
  writeFileSync(paths.bootLoaderOutcome, JSON.stringify(outcome));
}

export function readBootLoaderOutcome(paths: DevicePaths): LastOutcome | null {
  return readRunFile(paths.bootLoaderOutcome, outcomeSchema);
}

/**
 * Counts the network devices that have a driver. Bridges, tunnels and the links of pods have no driver, and
 * are not counted. So the count drops if a new version lacks the driver of the network card.
 */
export function countNetworkDevices({ networkDevices }: DevicePaths): number {
  const hasDriver = (name: string): boolean => existsSync(path.join(networkDevices, name, 'device'));
  return readdirSync(networkDevices).filter(hasDriver).length;
}
