/**
 * Keeps the restore of a namespace from undoing decisions about access. A backup cannot tell whether a right
 * was lost or withdrawn, so only objects that widen nobody's present rights come back by default. Pure.
 */
import type { PlanItem } from '../../../cluster/backup/restore-plan.ts';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { sharedAnnotation } from '../../../kubernetes/apiserver/authorization/limited-callers.ts';
import { readBinding } from '../../../kubernetes/apiserver/authorization/rbac-index.ts';
import { isAccountToken, kindOf } from './saved-objects.ts';

const roleKind = 'Role.rbac.authorization.k8s.io';
const bindingKind = 'RoleBinding.rbac.authorization.k8s.io';
const policyKind = 'NetworkPolicy.networking.k8s.io';
const accessLabel = /^(pod-security\.kubernetes\.io\/|resource\.kubernetes\.io\/admin-access$)/;

export function isAboutAccess(object: ApiObject): boolean {
  const kinds = [roleKind, bindingKind, policyKind, 'ResourceQuota', 'LimitRange'];
  return kinds.includes(kindOf(object)) || isAccountToken(object);
}

/**
 * Whether a missing object about access can come back. An account that is created again has another UID, so
 * none of its old tokens is valid.
 */
export function widensNothing(saved: ApiObject, present: readonly ApiObject[]): boolean {
  const { name, namespace, annotations } = saved.metadata;
  const all = (kind: string) => present.filter((one) => kindOf(one) === kind);
  const isMissing = (account: string) =>
    !all('ServiceAccount').some(({ metadata }) => metadata.name === account);
  switch (kindOf(saved)) {
    case bindingKind:
      return readBinding(saved).subjects.every(
        (one) =>
          one.kind === 'ServiceAccount' && (one.namespace || namespace) === namespace && isMissing(one.name),
      );
    case roleKind:
      return !all(bindingKind)
        .map(readBinding)
        .some(({ role }) => role.kind === 'Role' && role.name === name);
    case policyKind:
      // Without policies, all traffic is allowed. Beside others, a policy can allow more.
      return all(policyKind).length === 0;
    case 'Secret':
      return isMissing(annotations?.['kubernetes.io/service-account.name'] ?? '');
    default:
      return true;
  }
}

/** Returns the saved Namespace with the present one's labels and mark about access. */
export function withPresentAccess(saved: ApiObject, present: ApiObject): ApiObject {
  const merge = (field: 'labels' | 'annotations', isKept: (key: string) => boolean) =>
    Object.fromEntries([
      ...Object.entries(saved.metadata[field] ?? {}).filter(([key]) => !isKept(key)),
      ...Object.entries(present.metadata[field] ?? {}).filter(([key]) => isKept(key)),
    ]);
  const labels = merge('labels', (key) => accessLabel.test(key));
  const annotations = merge('annotations', (key) => key === sharedAnnotation);
  return { ...saved, metadata: { ...saved.metadata, labels, annotations } };
}

interface AccessStep {
  readonly action: string;
  readonly saved: ApiObject;
  readonly present: ApiObject | null;
  readonly body: ApiObject;
}

/** Returns one item for each change of access, and for each one that is left out. */
export function describeAccess({ action, saved, present, body }: AccessStep): readonly PlanItem[] {
  const item = (text: string) => ({ topic: 'access', text }) as const;
  const remedy = 'unless you add --with-access';
  const writes = action === 'create' || action === 'replace';
  if (kindOf(saved) === 'Namespace') {
    const [before, inBackup, after] = [present, saved, writes ? body : present].map(levelsOf);
    if (before !== after)
      return [item(`the namespace gets ${after}${present ? `, in place of ${before}` : ''}`)];
    return before === inBackup ? [] : [item(`the namespace keeps ${before}; the backup has ${inBackup}`)];
  }
  if (!isAboutAccess(saved)) return [];
  const name = `${saved.kind} ${saved.metadata.name}`;
  if (action === 'withheld')
    return [
      item(
        `${name}${grantOf(saved)} of the backup is left out, ${present ? `and the present one${grantOf(present)} stays, ` : ''}${remedy}`,
      ),
    ];
  if (!writes) return [];
  return [
    item(
      `${name}${grantOf(saved)} ${present ? `replaces the present one${grantOf(present)}` : 'is created'}`,
    ),
  ];
}

function levelsOf(namespace: ApiObject | null): string {
  const labels = Object.entries(namespace?.metadata.labels ?? {}).filter(([key]) => accessLabel.test(key));
  return (
    labels
      .map((label) => label.join('='))
      .sort()
      .join(', ') || 'no Pod Security label'
  );
}

function grantOf(object: ApiObject): string {
  if (kindOf(object) !== bindingKind) return '';
  const { role, subjects } = readBinding(object);
  return ` (${role.name} for ${subjects.map(({ kind, name }) => `${kind} ${name}`).join(', ') || 'nobody'})`;
}
