/** The order in which objects of different kinds are applied. Deletions use the opposite order. Pure. */

/** Kinds that other objects depend on come first. Kinds that are not listed come after all of these. */
const first: readonly (readonly string[])[] = [
  ['CustomResourceDefinition', 'Namespace'],
  ['StorageClass', 'PriorityClass', 'RuntimeClass', 'IngressClass', 'ResourceQuota', 'LimitRange'],
  ['ServiceAccount', 'ClusterRole', 'Role', 'NetworkPolicy', 'PersistentVolume'],
  ['ClusterRoleBinding', 'RoleBinding', 'Secret', 'ConfigMap', 'PersistentVolumeClaim', 'Service'],
];
/**
 * These kinds come last, because they can make the API server refuse requests or call pods, such as webhooks.
 * Those pods must be running first.
 */
const last = [
  'APIService',
  'MutatingWebhookConfiguration',
  'ValidatingWebhookConfiguration',
  'MutatingAdmissionPolicyBinding',
  'ValidatingAdmissionPolicyBinding',
];

/** Compares two kinds. Negative if the first one is applied earlier. */
export function compareKinds(a: string, b: string): number {
  return rankOf(a) - rankOf(b);
}

function rankOf(kind: string): number {
  if (last.includes(kind)) return first.length + 1;
  const rank = first.findIndex((kinds) => kinds.includes(kind));
  return rank < 0 ? first.length : rank;
}
