/**
 * The records of enrolment in the datastore: the cluster's clock, the enrolment window, the secret's key, the
 * waiting machines, and the tokens.
 */

import * as z from 'zod';
import { defineRecord } from '../../base/records/record.ts';
import { issuanceShape } from '../../config/team.ts';
import type { StateView } from '../../datastore/state-machine/reading.ts';
import { tokenIdPattern } from '../../peers/token.ts';
import type { NodeId } from '../../raft/types.ts';
import { nodeIdSchema } from '../node-id-schema.ts';
import { keyOf, ownPrefix, rangeOf, readRecord, readRecords } from '../own-records.ts';
import { type EnrolmentRecord, enrolmentRecordSchema, firstRecord } from './admission.ts';

const text = new TextEncoder();

/** The leader stores it again from its running clock. */
export const clockRecord = defineRecord({
  title: 'the clock of the cluster',
  place: { datastore: 'clock' },
  version: 1,
  schema: z.number(),
  empty: 0,
  whenDamaged: 'useEmpty',
});

/** If it is damaged, enrolment counts as closed until an operator opens it. */
export const enrolmentRecord = defineRecord({
  title: 'the state of enrolment',
  place: { datastore: 'enrolment' },
  version: 1,
  schema: enrolmentRecordSchema,
  empty: null,
  whenDamaged: 'useEmpty',
});
export const enrolmentKey = keyOf(enrolmentRecord);

/** The value is sealed; see `key.ts`. */
export const keptEnrolmentKey = text.encode(`${ownPrefix}enrolment-key`);

/** Returns the seconds of the cluster's clock; see cluster-clock.ts. */
export function readClock(view: StateView): number {
  return Math.max(0, readRecord(view, clockRecord));
}

/**
 * Returns the state of the enrolment window with its revision. A write checks that the revision is unchanged,
 * so that two changes cannot overwrite each other.
 */
export function readEnrolment(view: StateView): { record: EnrolmentRecord; revision: number } {
  const stored = view.get(enrolmentKey);
  if (stored === null) return { record: firstRecord, revision: 0 };
  const record = enrolmentRecord.decode(stored.value) ?? { ...firstRecord, closed: 'person' };
  return { record, revision: stored.modifyRevision };
}

const applicantSchema = z.object({
  id: nodeIdSchema,
  name: z.string(),
  address: z.string(),
  serial: z.string().nullable(),
  /** The time of the first request, in seconds of the cluster's clock. */
  since: z.number(),
  approved: z.boolean(),
});

/** A machine that knows the enrolment secret, but needs an operator's approval. */
export type WaitingApplicant = z.infer<typeof applicantSchema>;

export const applicantRecord = defineRecord({
  title: 'the entry of a waiting machine',
  place: { datastore: 'applicants/ID' },
  version: 1,
  schema: applicantSchema,
  empty: null,
  whenDamaged: 'useEmpty',
});

export function applicantKey(id: NodeId): Uint8Array {
  return keyOf(applicantRecord, id);
}

export function readApplicants(view: StateView): WaitingApplicant[] {
  return readRecords(view, applicantRecord);
}

const tokenSchema = z.object({
  id: z.string().regex(tokenIdPattern),
  /** The pre-shared key: written in hexadecimal, sealed, and then encoded in base64. */
  sealedKey: z.string(),
  /** The time at which the token expires, in seconds of the cluster's clock. */
  expiresAt: z.number(),
  spareOnly: z.boolean(),
  /** The node that joined with this token. */
  usedBy: nodeIdSchema.nullable(),
  ...issuanceShape,
});

/** A one-time token as the datastore keeps it. */
export type StoredToken = z.infer<typeof tokenSchema>;

/** A damaged token admits nobody. */
export const tokenRecord = defineRecord({
  title: 'a token',
  place: { datastore: 'tokens/ID' },
  version: 1,
  schema: tokenSchema,
  empty: null,
  whenDamaged: 'useEmpty',
});

/** The range of the datastore that contains all tokens. */
export const allTokens = rangeOf(tokenRecord);

export function tokenKey(id: string): Uint8Array {
  return keyOf(tokenRecord, id);
}

/** Returns the token and its revision. */
export function readToken(view: StateView, id: string): { token: StoredToken; revision: number } | null {
  const stored = view.get(tokenKey(id));
  const token = tokenRecord.decode(stored?.value);
  return stored && token && { token, revision: stored.modifyRevision };
}

export function readTokens(view: StateView): StoredToken[] {
  return readRecords(view, tokenRecord);
}
