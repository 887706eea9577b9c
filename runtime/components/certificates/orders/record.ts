/**
 * The record of the orders for one set of names at one ACME server. It is a Secret in `kube-system`, so that
 * it outlasts leaders, power cuts and the Secrets of applications. All its times are on the server's clock.
 */

import { hash } from 'node:crypto';
import * as z from 'zod';
import { defineRecord } from '../../../base/records/record.ts';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import type { ApiClient } from '../../../kubernetes/client/api-client.ts';
import { decodeFrom, decodeFromOrNull, entryFor } from '../../../kubernetes/client/object-records.ts';
import { refIn, resources } from '../../../kubernetes/client/object-ref.ts';

const recordType = 'trivet/acme-order';
export const onlyRecords = { fieldSelector: `metadata.namespace=kube-system,type=${recordType}` } as const;

const schema = z.object({
  server: z.string().default(''),
  hosts: z.array(z.string()).readonly().default([]),
  changedAt: z.number().default(0),
  /** The last certificate. */
  issued: z
    .object({ chain: z.string(), key: z.string(), notBefore: z.number(), notAfter: z.number() })
    .optional(),
  /** When the server has signed the last certificates, whether or not they arrived. */
  signedAt: z.array(z.number()).default([]),
  /** When it has signed the first one, unless that was a renewal. */
  firstSignedAt: z.number().optional(),
  /** The open order. */
  order: z
    .object({ url: z.string(), key: z.string(), request: z.string(), at: z.number(), isSigned: z.boolean() })
    .optional(),
  /** Whether a user has asked for a new certificate. */
  isAsked: z.boolean().default(false),
  /** The failures since the last success, by their kind. */
  refused: z.number().default(0),
  busy: z.number().default(0),
  failedChallenges: z.array(z.object({ host: z.string(), at: z.number() })).default([]),
  failure: z
    .object({
      message: z.string(),
      at: z.number(),
      /** Our own pause, which ends early if the user asks or changes the address `email`. */
      pauseMilliseconds: z.number(),
      email: z.string(),
      retryAfterMilliseconds: z.number(),
    })
    .optional(),
});

export type OrderRecord = Readonly<z.infer<typeof schema>>;
export type Issued = NonNullable<OrderRecord['issued']>;

export const ordersRecord = defineRecord({
  title: 'the orders of a certificate',
  place: { secret: 'trivet-acme-order-HASH/record' },
  version: 1,
  schema: schema,
  empty: schema.parse({}),
  whenDamaged: {
    advice: `Nothing is ordered for its names. Deleting it forgets how near the ACME server’s rate limits are: kubectl delete secret -n kube-system trivet-acme-order-HASH`,
  },
});

export interface RecordId {
  readonly server: string;
  readonly hosts: readonly string[];
  /** Only for a certificate that was found in a Secret. Its owner could have forged it, so it stays there. */
  readonly namespace?: string;
}

export type OpenRecord = Awaited<ReturnType<typeof openRecord>>;

export function recordName({ server, hosts, namespace = '' }: RecordId) {
  const digest = hash('sha256', JSON.stringify([server, hosts, namespace]));
  return { namespace: 'kube-system', name: `trivet-acme-order-${digest.slice(0, 32)}` };
}

/** Returns null if the record cannot be read. `openRecord` then says why. */
export function readRecord(secret: ApiObject | null): OrderRecord | null {
  return decodeFromOrNull(secret, ordersRecord);
}

export async function openRecord(client: ApiClient, id: RecordId, time: () => number) {
  let stored: ApiObject | null = await client.find(refIn(resources.secrets, recordName(id)));
  /** @throws RecordError */
  const now = (): OrderRecord => ({
    ...decodeFrom(stored, ordersRecord),
    server: id.server,
    hosts: id.hosts,
  });
  /** Rejects if another leader has written the record meanwhile. */
  const change = async (fields: Partial<OrderRecord>): Promise<void> => {
    const data = entryFor(ordersRecord, { ...now(), ...fields, changedAt: time() });
    const metadata = stored?.metadata ?? {
      ...recordName(id),
      labels: { 'app.kubernetes.io/managed-by': 'trivet' },
      annotations: { 'trivet/hosts': id.hosts.join() },
    };
    const secret = { apiVersion: 'v1', kind: 'Secret', type: recordType, metadata, data };
    stored = await (stored === null ? client.create : client.update)(resources.secrets, secret);
  };
  return { now, change };
}
