/** Reads a small JSON file that may be missing, damaged, or from a stranger's disk. */
import type * as z from 'zod';
import { orNull } from '../or-null.ts';
import { decodeOrNull, type StoredRecord } from '../records/record.ts';
import { readTextIfPresent } from './durable.ts';

/** Returns null if the file is missing or has another format. Throws if the disk cannot tell. */
export function readCheckedJson<Value>(file: string, record: StoredRecord<Value, null>): Value | null {
  return decodeOrNull(record, readTextIfPresent(file));
}

/** Returns null also if the disk cannot tell. */
export function readRecordFileOrNull<Value>(file: string, record: StoredRecord<Value, null>): Value | null {
  return orNull(() => readCheckedJson(file, record));
}

/** The same for a file in /run, which is no record because it ends with the boot. */
export function readRunFile<Value>(file: string, schema: z.ZodType<Value>): Value | null {
  return orNull(() => schema.parse(JSON.parse(readTextIfPresent(file) ?? '')));
}
