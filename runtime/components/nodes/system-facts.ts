/**
 * The facts that every machine publishes about its system, as an annotation of its Node. The node that runs
 * the rollout uses them for its plan. Pure.
 */

import * as z from 'zod';
import type { SystemStatus } from '../../admin/protocol.ts';
import { defineRecord } from '../../base/records/record.ts';
import type { ApiObject } from '../../kubernetes/api/objects/object-bytes.ts';
import { decodeFromOrNull } from '../../kubernetes/client/object-records.ts';
import { copySchema } from '../../machine/updates/copies/copy-format.ts';
import { signedDocumentSchema } from '../../machine/updates/source/signed-document.ts';

export const systemAnnotation = 'trivet/system';

const sourceSchema = z.object({
  url: z.string(),
  /** Whether `url` lacks its password or query (`rollout/source-credentials.ts`). */
  hasCredentials: z.boolean().optional(),
  channel: z.string(),
  /** The root document in the image. */
  root: signedDocumentSchema,
});
export type SourceFacts = z.infer<typeof sourceSchema>;

/**
 * Why a machine has fallen back. `unhealthy`: its trial has recorded a failure. `interrupted`: the tries were
 * used up without a record. `network`: the new version lacked a contact that the old one has again. `outage`:
 * the old one lacks it too.
 */
export const fallbackSchema = z.enum(['unhealthy', 'interrupted', 'network', 'outage']).catch('unhealthy');
export type Fallback = z.infer<typeof fallbackSchema>;

const factsSchema = z.object({
  name: z.string(),
  architecture: z.string(),
  target: z.string(),
  version: z.string(),
  /** The fingerprint of the image's update key. Left out if the image has none. */
  keyFingerprint: z.string().optional(),
  state: z.enum(['good', 'trial', 'unknown']),
  /**
   * The version in the inactive slot. State `trial`: it awaits its trial. State `failed`: its trial
   * failed.
   */
  other: z.object({ version: z.string().nullable(), state: z.string() }).nullable(),
  /** Set if a rollout has installed the version that awaits its trial. */
  arming: z.enum(['staged', 'armed']).optional(),
  /** Set if `other` has failed. */
  fallback: fallbackSchema.optional(),
  /**
   * Why the machine cannot install the version that the rollout assigned to it; null if there is no problem.
   */
  problem: z.string().nullable(),
  /** The SHA-256 of an update that other machines can copy from this one; null if there is none. */
  holds: z.string().nullable().default(null),
  /** The update source that the image names; null if it names none. */
  source: sourceSchema.nullable(),
  /** A hash of the manifests in the image. Left out if it has none. */
  manifests: z.string().optional(),
  /** Set on a witness, whose manifests are never applied. */
  isWitness: z.boolean().optional(),
  /** The protocol of the running version. Read it with `protocolOf`. */
  protocol: z.int().optional(),
  /** The update files that the machine can make from its running slot. */
  copies: z.array(copySchema).readonly().optional(),
  /**
   * During the machine's return: a clause on why it is impossible, or null once the other slot is verified.
   */
  noReturn: z.string().nullable().optional(),
});
export type SystemFacts = z.infer<typeof factsSchema>;

export const systemFactsRecord = defineRecord({
  title: 'the facts about a machine’s system',
  place: { annotation: `Node ${systemAnnotation}` },
  version: 1,
  schema: factsSchema,
  empty: null,
  whenDamaged: 'useEmpty',
});

export function factsOf(
  system: SystemStatus,
  more: Pick<
    SystemFacts,
    | 'problem'
    | 'holds'
    | 'source'
    | 'manifests'
    | 'protocol'
    | 'copies'
    | 'noReturn'
    | 'isWitness'
    | 'fallback'
  >,
): SystemFacts {
  const { name, architecture, target, version, keyFingerprint, state, other } = system;
  const isStaged = other?.state === 'staged';
  const slot = other === null ? null : { version: other.version, state: isStaged ? 'trial' : other.state };
  const arming = isStaged ? 'staged' : 'armed';
  return {
    name,
    architecture,
    target,
    version,
    ...(keyFingerprint && { keyFingerprint }),
    state,
    other: slot,
    ...(other?.isOfRollout && { arming }),
    ...more,
  };
}

/** Returns null if the Node has no facts that this version can parse. Such a machine is not updated. */
export function factsIn(node: ApiObject | null): SystemFacts | null {
  return decodeFromOrNull(node, systemFactsRecord);
}

export function hasFailed(system: Pick<SystemFacts, 'other'> | null, version: string): boolean {
  return system?.other?.version === version && system.other.state === 'failed';
}

export function hasInstalled(system: SystemFacts | null, version: string): boolean {
  return system?.other?.version === version && system.other.state === 'trial';
}
