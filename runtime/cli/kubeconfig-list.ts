/** Formats `trivet kubeconfig --list`: colleagues with all their roles, and operators' files. Pure. */
import { type Binding, colleaguesOf } from '../cluster/operator/colleague.ts';
import type { TeamAnswer } from '../cluster/team/protocol.ts';
import { alignColumns } from './align-columns.ts';

type Listed = Pick<TeamAnswer, 'colleagues' | 'kubeconfigs'>;

export function formatKubeconfigs(team: Listed, bindings: readonly Binding[]): string {
  const colleagues = colleaguesOf(team.colleagues, bindings).flatMap(
    ({ name, expiresAt, issuedBy, bindings }) =>
      (bindings.length > 0 ? bindings : [{ role: '(none)', namespace: '-' }]).map(({ role, namespace }) => [
        name,
        role,
        namespace ?? '(all)',
        expiresAt ?? 'unknown',
        issuedBy ?? '-',
      ]),
  );
  const ofOperators = team.kubeconfigs.map(({ id, operator, role, createdAt, label }) => [
    id,
    operator,
    role === 'full' ? 'admin' : 'view',
    createdAt,
    label,
  ]);
  return [
    colleagues.length === 0
      ? 'There are no users. To add one: trivet kubeconfig --user NAME'
      : table([['NAME', 'ROLE', 'NAMESPACE', 'EXPIRES', 'ISSUER'], ...colleagues.sort()]),
    ...(ofOperators.length === 0
      ? []
      : [table([['ID', 'OPERATOR', 'RIGHTS', 'CREATED', 'WRITTEN TO'], ...ofOperators])]),
  ].join('\n\n');
}

/** The administrator of a namespace can write some of these texts. */
function table(rows: readonly (readonly string[])[]): string {
  return alignColumns(rows.map((row) => row.map((cell) => cell.slice(0, 100)))).join('\n');
}
