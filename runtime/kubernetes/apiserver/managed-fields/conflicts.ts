/** The error for an apply that would change fields of other managers. */
import { compareAsBytes } from '../../api/schemas/protobuf/json-value.ts';
import { ApiError } from '../../api/status.ts';
import type { ManagerName } from './entries.ts';
import { formatPath, pathsOf } from './field-set.ts';
import type { Conflict } from './ownership.ts';

/** The error has one cause for each owner of each field. */
export function applyConflict(conflicts: readonly Conflict[]): ApiError {
  const owners = conflicts
    .toSorted((a, b) => compareAsBytes(a.owner, b.owner))
    .map(({ owner, fields }) => ({ name: describe(owner), paths: [...pathsOf(fields)].map(formatPath) }));
  const causes = owners.flatMap(({ name, paths }) =>
    paths.map((field) => ({ reason: 'FieldManagerConflict', message: `conflict with ${name}`, field })),
  );
  return new ApiError('Conflict', sentence(owners, causes.length), { causes });
}

function sentence(owners: readonly { name: string; paths: readonly string[] }[], count: number): string {
  if (count === 1)
    return `Apply failed with 1 conflict: conflict with ${owners[0]!.name}: ${owners[0]!.paths[0]}`;
  const lines = owners.flatMap(({ name, paths }) => [
    `conflicts with ${name}:`,
    ...paths.map((path) => `- ${path}`),
  ]);
  return `Apply failed with ${count} conflicts: ${lines.join('\n')}`;
}

/**
 * The owner in the error message, for example `"kubectl-client-side-apply" using apps/v1`. The version is
 * left out if the owner's operation is `Apply`.
 */
function describe(owner: string): string {
  const { manager = '', operation, apiVersion, subresource } = JSON.parse(owner) as Partial<ManagerName>;
  const name = JSON.stringify(manager);
  const of = subresource === undefined ? name : `${name} with subresource ${JSON.stringify(subresource)}`;
  return operation === 'Update' ? `${of} using ${apiVersion}` : of;
}
