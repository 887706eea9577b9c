/**
 * Records who issues a credential, and finds those that go back to a removed operator. A credential has
 * its whole line of issuers, so removing or adding an operator in between hides nothing. Pure.
 */
import type { Operator } from '../../config/operators-schema.ts';
import type { Issuance, TeamRecord } from '../../config/team.ts';
import { keyId } from './kubeconfig-key.ts';

/** @param by the key of the operator who asks; undefined for a machine's root */
export function issuanceBy(
  record: TeamRecord,
  configured: readonly Operator[],
  by: string | undefined,
): Issuance {
  if (by === undefined) return {};
  const added = record.operators.find(({ key }) => key === by);
  const issuedBy = (added ?? configured.find(({ key }) => key === by) ?? record.lastResort)?.name;
  return { issuedBy, issuers: [...new Set([keyId(by), ...(added?.issuers ?? [])])] };
}

/**
 * Returns a test for credentials that go back to one of the `gone` operators. The line ends at the caller,
 * so that a new key can remove the old one and keep what it has issued itself.
 */
export function goesBackTo(gone: readonly Operator[], by: string | undefined): (row: Issuance) => boolean {
  const ids = gone.map(({ key }) => keyId(key));
  const caller = by && keyId(by);
  return ({ issuers = [] }) => ids.includes(issuers.find((id) => id === caller || ids.includes(id)) ?? '');
}
