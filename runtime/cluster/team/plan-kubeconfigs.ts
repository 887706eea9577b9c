/** Decides which kubeconfigs of operators the team's record lists. Only those are valid. Pure. */
import { type KubeconfigRow, operatorRoles, type Team, type TeamRecord } from '../../config/team.ts';
import { keyId } from './kubeconfig-key.ts';

/** Above this number, the operator with the most kubeconfigs loses the oldest one. */
export const maxKubeconfigs = 300;
/** The record forgets the IDs of revocations before these. */
const maxRevokedIds = 100;

/**
 * Adds a row, and drops those of CAs that were given up.
 * @param authorities the IDs of the cluster's CAs
 * @returns the next record, and the IDs of the valid kubeconfigs that have ended to make room
 */
export function withKubeconfig(
  record: TeamRecord,
  row: KubeconfigRow,
  authorities: readonly string[],
): { readonly next: TeamRecord; readonly displaced: readonly string[] } {
  const rows = [...kubeconfigsUnder(record, authorities).filter(({ id }) => id !== row.id), row];
  const [largest = []] = [...Map.groupBy(rows, ({ owner }) => owner).values()].sort(
    (a, b) => b.length - a.length,
  );
  const displaced = largest.slice(0, Math.max(0, rows.length - maxKubeconfigs)).map(({ id }) => id);
  return { next: { ...record, kubeconfigs: rows.filter(({ id }) => !displaced.includes(id)) }, displaced };
}

export function kubeconfigsUnder(
  { kubeconfigs = [] }: TeamRecord,
  authorities: readonly string[],
): readonly KubeconfigRow[] {
  return kubeconfigs.filter(({ authority }) => authorities.includes(authority));
}

export function withoutKubeconfigs(record: TeamRecord, ends: (row: KubeconfigRow) => boolean): TeamRecord {
  const { kubeconfigs = [], revokedKubeconfigs = [] } = record;
  const ended = kubeconfigs.filter(ends).map(({ id }) => id);
  if (ended.length === 0) return record;
  return {
    ...record,
    kubeconfigs: kubeconfigs.filter((row) => !ends(row)),
    revokedKubeconfigs: [...revokedKubeconfigs, ...ended].slice(-maxRevokedIds),
  };
}

/** Whether the row's operator is in the team, with at least the role that the kubeconfig was made for. */
export function hasOwner({ operators }: Team, row: KubeconfigRow): boolean {
  const rank = (role: string): number => (operatorRoles as readonly string[]).indexOf(role);
  return operators.some(({ key, role }) => keyId(key) === row.owner && rank(role) >= rank(row.role));
}
