/** Decides how a command or the time changes the record of the team. Pure. */

import type { Operator } from '../../config/operators-schema.ts';
import { maxTeamCharacters, permanentOperators, type TeamRecord, teamOf } from '../../config/team.ts';
import { RpcError } from '../../peers/rpc.ts';
import { operatorFingerprint } from '../operator/operator-key.ts';
import { keyId } from './kubeconfig-key.ts';
import { goesBackTo, issuanceBy } from './plan-issued.ts';
import { hasOwner, withoutKubeconfigs } from './plan-kubeconfigs.ts';
import type { TeamChange } from './protocol.ts';

export interface TeamSituation {
  readonly record: TeamRecord;
  /** The operators in the configurations of all members. */
  readonly configured: readonly Operator[];
  /** The operators in the leader's own configuration. */
  readonly own: readonly Operator[];
  /** The cluster clock, in seconds. */
  readonly clock: number;
}

/** Returns the next record. Throws `RpcError`. */
export function planTeam(situation: TeamSituation, change: TeamChange): TeamRecord {
  const { record, own, configured } = situation;
  const permanent = permanentOperators(teamOf(own, record));
  const lastResort =
    permanent.find(({ key }) => key === change.by) ??
    permanent.find(({ key }) => key === record.lastResort?.key);
  const next = { ...changed(situation, change), lastResort };
  const hasFull = (each: TeamRecord): boolean => permanentOperators(teamOf(own, each)).length > 0;
  if (hasFull(record) && !hasFull(next))
    throw refusal(
      `${change.name} is the last full operator whose key does not expire. First add another one: trivet operators add NAME operator.pub --role full`,
    );
  // This rule proves that somebody has the private key of a remaining operator.
  const callerIn = (each: TeamRecord): string =>
    JSON.stringify(teamOf(configured, each).operators.find(({ key }) => key === change.by));
  if (callerIn(record) !== callerIn(next))
    throw refusal('You cannot change or remove your own key. Use the key of another full operator');
  const isRemoval = change.action === 'remove' || change.action === 'revoke';
  // Kubeconfigs have a limit of their own, and must not keep a new operator out.
  const counted = isRemoval ? next : { ...next, kubeconfigs: undefined };
  if (JSON.stringify(counted).length >= maxTeamCharacters / (isRemoval ? 1 : 2))
    throw refusal('The list of present and former operators and users is full. Use api.oidc');
  return next;
}

/** Returns null if no key has expired. */
export function planExpiry(record: TeamRecord, now: { date: number; clock: number }): TeamRecord | null {
  const expired = record.operators.filter(
    ({ expires }) => expires !== undefined && (now.date >= expires.date || now.clock >= expires.clock),
  );
  return expired.length === 0 ? null : without(record, expired, 'expired');
}

function changed(situation: TeamSituation, change: TeamChange): TeamRecord {
  const { record, configured } = situation;
  if (change.action === 'add') return added(situation, change);
  if (change.action === 'remove') {
    const next = without(record, findOperators(situation, change.name), 'removed');
    return change.revokesIssued ? withoutIssued({ record: next, configured }, change) : next;
  }
  if (change.action === 'revoke' && record.kubeconfigs?.some(({ id }) => id === change.name))
    return withoutKubeconfigs(record, ({ id }) => id === change.name);
  if (change.action === 'revoke' && record.revokedKubeconfigs?.includes(change.name)) return record;
  const others = record.colleagues.filter(({ name }) => name !== change.name);
  const user = change.action === 'grant' ? change.user : null;
  const expiry = change.action === 'grant' && change.expiresAt ? { expiresAt: change.expiresAt } : {};
  const issuance = user === null ? {} : issuanceBy(record, configured, change.by);
  return { ...record, colleagues: [...others, { name: change.name, user, ...expiry, ...issuance }] };
}

type Members = Pick<TeamSituation, 'record' | 'configured'>;
type Removal = Pick<TeamChange, 'name' | 'by'>;

/** Returns the valid credentials that go back to an operator who was removed. */
export function findIssued({ record, configured }: Members, { name, by }: Removal) {
  const isIssued = goesBackTo(record.removed.filter(isNamed(name)), by);
  // A command may have changed the role of a configured operator, but has not issued the key.
  const isExempt = ({ key }: Operator) => key === by || configured.some((one) => one.key === key);
  return {
    isIssued,
    operators: record.operators.filter((one) => isIssued(one) && !isExempt(one)),
    colleagues: record.colleagues.filter((one) => one.user !== null && isIssued(one)),
  };
}

function withoutIssued(members: Members, removal: Removal): TeamRecord {
  const { operators, colleagues } = findIssued(members, removal);
  return {
    ...without(members.record, operators, 'removed'),
    colleagues: members.record.colleagues.map((one) =>
      colleagues.includes(one) ? { name: one.name, user: null } : one,
    ),
  };
}

function isNamed(wanted: string): (operator: Operator) => boolean {
  return ({ name, key }) => [name, operatorFingerprint(key)].includes(wanted);
}

function added(
  { record, configured, clock }: TeamSituation,
  { name, key, role, lifetime, by }: Extract<TeamChange, { action: 'add' }>,
): TeamRecord {
  const rival = teamOf(configured, record).operators.find((one) => (one.name === name) !== (one.key === key));
  if (rival?.name === name) throw refusal(`${name} already has another key. Choose another name`);
  if (rival) throw refusal(`This key already belongs to ${rival.name}. Each operator needs their own key`);
  const expires = lifetime && { date: lifetime.until, clock: clock + lifetime.seconds };
  const next = {
    ...record,
    operators: [
      ...record.operators.filter((one) => one.key !== key),
      { name, key, role, expires, ...issuanceBy(record, configured, by) },
    ],
    removed: record.removed.filter((one) => one.key !== key),
  };
  const teams = [record, next].map((each) => teamOf(configured, each));
  return withoutKubeconfigs(
    next,
    (row) => row.owner === keyId(key) && !teams.every((team) => hasOwner(team, row)),
  );
}

/** Machines with different images can have different keys under one name. */
function findOperators({ record, configured }: TeamSituation, wanted: string): readonly Operator[] {
  const isWanted = isNamed(wanted);
  const { operators } = teamOf(configured, record);
  if (operators.some(isWanted) || record.removed.some(isWanted)) return operators.filter(isWanted);
  const names = operators.map(({ name }) => name).join(', ') || 'none';
  throw refusal(`There is no operator ${JSON.stringify(wanted)}. The operators are: ${names}`);
}

function without(record: TeamRecord, gone: readonly Operator[], why: 'removed' | 'expired'): TeamRecord {
  return {
    ...withoutKubeconfigs(record, ({ owner }) => gone.some(({ key }) => keyId(key) === owner)),
    operators: record.operators.filter(({ key }) => !gone.some((one) => one.key === key)),
    removed: [...record.removed, ...gone.map(({ name, key }) => ({ name, key, why }))],
  };
}

function refusal(text: string): RpcError {
  return new RpcError('refused', `${text}. Nothing was changed.`);
}
