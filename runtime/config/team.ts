/**
 * The cluster's record of its team: the operators and colleagues that commands have added or removed. It
 * overrides the `operators` of each machine's configuration. Pure.
 */

import * as z from 'zod';
import { orNull } from '../base/or-null.ts';
import { defineRecord } from '../base/records/record.ts';
import type { Operator } from './operators-schema.ts';

/** Each role includes the rights of the roles before it. */
export const operatorRoles = ['read', 'backup', 'full'] as const;
export type OperatorRole = (typeof operatorRoles)[number];

/** The maximum length of the encoded record. Only removals may use its second half. */
export const maxTeamCharacters = 256 * 1024;

/** An operator's kubeconfig with a key of its own. */
const kubeconfigRow = z.looseObject({
  /** The IDs of its key, of its operator's key, and of the CA that has signed it. */
  id: z.string(),
  owner: z.string(),
  authority: z.string(),
  /** The operator's role at that time. */
  role: z.string(),
  createdAt: z.string(),
  label: z.string(),
});
export type KubeconfigRow = z.infer<typeof kubeconfigRow>;

/** The issuer of a credential. Both fields are missing if it is a machine's root, or is unknown. */
export const issuanceShape = {
  /** The operator's name at that time. */
  issuedBy: z.string().optional(),
  /** The ID of that operator's key, then that of the operator's own issuer, and so on. */
  issuers: z.array(z.string()).optional(),
};
export type Issuance = z.infer<z.ZodObject<typeof issuanceShape>>;

/** The objects are loose, so that a change keeps the fields of later versions. */
const teamSchema = z.looseObject({
  /** Grows with each change. */
  serial: z.int(),
  /** The cluster that has made the last change. */
  clusterId: z.string().optional(),
  /** The operator who made the last change. The key is used if an update leaves only removed operators. */
  lastResort: z.object({ name: z.string(), key: z.string() }).optional(),
  operators: z.array(
    z.looseObject({
      name: z.string(),
      key: z.string(),
      role: z.string(),
      /** The earlier one counts: a date (milliseconds), or a time of the cluster clock (seconds). */
      expires: z.object({ date: z.number(), clock: z.number() }).optional(),
      ...issuanceShape,
    }),
  ),
  /** Keys that are refused even if a machine's configuration names them. */
  removed: z.array(z.looseObject({ name: z.string(), key: z.string(), why: z.string() })),
  /** `user` is the name in the colleague's only valid certificate, or null after a revocation. */
  colleagues: z.array(
    z.looseObject({
      name: z.string(),
      user: z.string().nullable(),
      expiresAt: z.string().optional(),
      ...issuanceShape,
    }),
  ),
  /** The valid kubeconfigs of operators, the oldest first. */
  kubeconfigs: z.array(kubeconfigRow).optional(),
  /** The IDs of the latest revocations, so that a node that sends a row again cannot undo one. */
  revokedKubeconfigs: z.array(z.string()).optional(),
});
export type TeamRecord = z.infer<typeof teamSchema>;

export const emptyTeam: TeamRecord = { serial: 0, operators: [], removed: [], colleagues: [] };

/** Each node has a copy in `team.json`. */
export const teamRecord = defineRecord({
  title: 'the list of operators',
  place: { datastore: 'team' },
  version: 1,
  schema: teamSchema,
  empty: emptyTeam,
  whenDamaged: { advice: 'Update the machines, or restore the cluster from a backup.' },
});

export interface TeamOperator extends Operator {
  readonly role: OperatorRole;
  /** Milliseconds since 1970. Null if the key does not expire. */
  readonly expiresAt: number | null;
}

/** The people whom a node accepts. */
export interface Team extends Pick<TeamRecord, 'serial' | 'colleagues' | 'kubeconfigs'> {
  readonly operators: readonly TeamOperator[];
}

/** Returns null for an invalid text. */
export function parseTeam(text: string): TeamRecord | null {
  return orNull(() => teamRecord.decode(text));
}

/** A role that only a later version knows gives no rights. */
export function teamOf(configured: readonly Operator[], record = emptyTeam): Team {
  const decided = new Set([...record.operators, ...record.removed].map(({ key }) => key));
  const kept = configured
    .filter(({ key }) => !decided.has(key))
    .map((operator): TeamOperator => ({ ...operator, role: 'full', expiresAt: null }));
  const added = record.operators.flatMap(({ name, key, role: stored, expires }) => {
    const role = operatorRoles.find((known) => known === stored);
    return role === undefined ? [] : [{ name, key, role, expiresAt: expires?.date ?? null }];
  });
  const { serial, colleagues, kubeconfigs, lastResort } = record;
  const team = { serial, operators: [...kept, ...added], colleagues, ...(kubeconfigs && { kubeconfigs }) };
  const isLockedOut = configured.length > 0 && permanentOperators(team).length === 0;
  return isLockedOut && lastResort && !decided.has(lastResort.key) ? teamOf([lastResort], record) : team;
}

/** The full operators whose keys do not expire. Only they get secrets that cannot be taken back. */
export function permanentOperators({ operators }: Team): Operator[] {
  return operators
    .filter(({ role, expiresAt }) => role === 'full' && expiresAt === null)
    .map(({ name, key }) => ({ name, key }));
}

/** Whether this user name is from a colleague's certificate that was revoked or replaced. */
export function isRevokedColleague({ colleagues }: Team, user: string): boolean {
  const name = colleagueOfUser(user);
  return colleagues.some((colleague) => colleague.name === name && colleague.user !== user);
}

/** Returns the colleague's name, if the user name has the form that their certificates have. */
export function colleagueOfUser(user: string): string | undefined {
  return /^([^:]+):[0-9a-f]{8}$/.exec(user)?.[1];
}

/** Unlike the user name, this group stays the same when a colleague gets a new certificate. */
export function colleagueGroup(name: string): string {
  return `trivet:user:${name}`;
}

/** For a machine without a leader, which would remove expired keys. */
export function unexpired({ operators }: Team, nowMilliseconds: number): Team['operators'] {
  return operators.filter(({ expiresAt }) => expiresAt === null || nowMilliseconds < expiresAt);
}
