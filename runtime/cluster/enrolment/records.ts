/**
 * The records of enrolment in the datastore: the cluster's clock, the enrolment window, the secret's key, the
 * waiting machines, and the tokens.
 */

import * as z from 'zod';
import { issuanceShape } from '../../config/team.ts';
import { prefixEnd } from '../../datastore/state-machine/model.ts';
import type { StateView } from '../../datastore/state-machine/reading.ts';
import { tokenIdPattern } from '../../peers/token.ts';
import type { NodeId } from '../../raft/types.ts';
import { ownPrefix, parseJson } from '../members/roster.ts';
import { type EnrolmentRecord, enrolmentRecordSchema, firstRecord } from './admission.ts';

const text = new TextEncoder();

export const clockKey = text.encode(`${ownPrefix}clock`);
export const enrolmentKey = text.encode(`${ownPrefix}enrolment`);
/** The value is sealed; see `key.ts`. */
export const keptEnrolmentKey = text.encode(`${ownPrefix}enrolment-key`);
const tokensPrefix = `${ownPrefix}tokens/`;
const applicantsPrefix = `${ownPrefix}applicants/`;

const nodeId = z.string().regex(/^[0-9a-f]{16}$/);

/** Returns the seconds of the cluster's clock; see cluster-clock.ts. */
export function readClock(view: StateView): number {
  const stored = view.get(clockKey);
  const seconds = stored === null ? 0 : Number(parseJson(stored.value));
  return Number.isFinite(seconds) ? Math.max(0, seconds) : 0;
}

export function encodeClock(seconds: number): Uint8Array {
  return text.encode(JSON.stringify(seconds));
}

/**
 * Returns the state of the enrolment window with its revision. A write checks that the revision is unchanged,
 * so that two changes cannot overwrite each other.
 */
export function readEnrolment(view: StateView): { record: EnrolmentRecord; revision: number } {
  const stored = view.get(enrolmentKey);
  const parsed = enrolmentRecordSchema.safeParse(stored && parseJson(stored.value));
  return { record: parsed.success ? parsed.data : firstRecord, revision: stored?.modifyRevision ?? 0 };
}

export function encodeEnrolment(record: EnrolmentRecord): Uint8Array {
  return text.encode(JSON.stringify(record));
}

const applicantSchema = z.object({
  id: nodeId,
  name: z.string(),
  address: z.string(),
  serial: z.string().nullable(),
  /** The time of the first request, in seconds of the cluster's clock. */
  since: z.number(),
  approved: z.boolean(),
});

/** A machine that knows the enrolment secret, but needs an operator's approval. */
export interface WaitingApplicant extends z.infer<typeof applicantSchema> {
  readonly id: NodeId;
}

export function applicantKey(id: NodeId): Uint8Array {
  return text.encode(applicantsPrefix + id);
}

export function encodeApplicant(applicant: WaitingApplicant): Uint8Array {
  return text.encode(JSON.stringify(applicant));
}

export function readApplicants(view: StateView): WaitingApplicant[] {
  const prefix = text.encode(applicantsPrefix);
  return view.items({ key: prefix, end: prefixEnd(prefix) }).flatMap((item) => {
    const parsed = applicantSchema.safeParse(parseJson(item.value));
    return parsed.success ? [parsed.data as WaitingApplicant] : [];
  });
}

const tokenSchema = z.object({
  id: z.string().regex(tokenIdPattern),
  /** The pre-shared key: written in hexadecimal, sealed, and then encoded in base64. */
  sealedKey: z.string(),
  /** The time at which the token expires, in seconds of the cluster's clock. */
  expiresAt: z.number(),
  spareOnly: z.boolean(),
  /** The node that joined with this token. */
  usedBy: nodeId.nullable(),
  ...issuanceShape,
});

/** A one-time token as the datastore keeps it. */
export interface StoredToken extends z.infer<typeof tokenSchema> {
  readonly usedBy: NodeId | null;
}

/** The range of the datastore that contains all tokens. */
export const allTokens = {
  key: text.encode(tokensPrefix),
  end: prefixEnd(text.encode(tokensPrefix)),
};

export function tokenKey(id: string): Uint8Array {
  return text.encode(tokensPrefix + id);
}

export function encodeToken(token: StoredToken): Uint8Array {
  return text.encode(JSON.stringify(token));
}

/** Returns the token and its revision. */
export function readToken(view: StateView, id: string): { token: StoredToken; revision: number } | null {
  const stored = view.get(tokenKey(id));
  const parsed = tokenSchema.safeParse(stored && parseJson(stored.value));
  return stored && parsed.success
    ? { token: parsed.data as StoredToken, revision: stored.modifyRevision }
    : null;
}

export function readTokens(view: StateView): StoredToken[] {
  return view.items(allTokens).flatMap((item) => {
    const parsed = tokenSchema.safeParse(parseJson(item.value));
    return parsed.success ? [parsed.data as StoredToken] : [];
  });
}
