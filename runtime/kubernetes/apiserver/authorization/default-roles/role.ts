/** Helpers that define default roles and bindings in a short form, and convert them to objects. Pure. */
import type { ApiObject } from '../../../api/objects/object-bytes.ts';
import { type PolicyRule, writeRule } from '../policy-rule.ts';
import type { Subject } from '../rbac-index.ts';

export interface DefaultRole {
  readonly name: string;
  /** '' for a ClusterRole. */
  readonly namespace: string;
  readonly rules: readonly PolicyRule[];
  /** The aggregated role (admin, edit or view) that includes this role's rules; null for none. */
  readonly aggregatesTo: AggregatedRole | null;
  /**
   * For an aggregated role, this is the role's own name. Such a role collects the rules of all roles that
   * name it in `aggregatesTo`. Null for a role with rules of its own.
   */
  readonly gathers: AggregatedRole | null;
}

export type AggregatedRole = 'admin' | 'edit' | 'view';

export interface DefaultBinding {
  readonly name: string;
  /** '' for a ClusterRoleBinding. */
  readonly namespace: string;
  readonly role: string;
  readonly subjects: readonly Subject[];
}

/**
 * Creates a rule. Each parameter is a list of names with spaces between them, sorted as in Kubernetes. The
 * group '-' is the core group.
 */
export function rule(verbs: string, groups: string, resources: string, names = ''): PolicyRule {
  return {
    verbs: words(verbs),
    apiGroups: words(groups).map((group) => (group === '-' ? '' : group)),
    resources: words(resources),
    resourceNames: words(names),
    nonResourceURLs: [],
  };
}

export function paths(verbs: string, urls: string): PolicyRule {
  return {
    verbs: words(verbs),
    apiGroups: [],
    resources: [],
    resourceNames: [],
    nonResourceURLs: words(urls),
  };
}

export const read = 'get list watch';
export const write = 'create delete deletecollection patch update';
export const readWrite = `${read} ${write}`;
export const readUpdate = `${read} patch update`;
/** Allows writing events, which most controllers do. */
export const events = rule('create patch update', '- events.k8s.io', 'events');

export function clusterRole(
  name: string,
  rules: readonly PolicyRule[],
  aggregatesTo: AggregatedRole | null = null,
): DefaultRole {
  return { name, namespace: '', rules, aggregatesTo, gathers: null };
}

export function gatheringRole(name: AggregatedRole, aggregatesTo: AggregatedRole | null): DefaultRole {
  return { name, namespace: '', rules: [], aggregatesTo, gathers: name };
}

export function localRole(namespace: string, name: string, rules: readonly PolicyRule[]): DefaultRole {
  return { name, namespace, rules, aggregatesTo: null, gathers: null };
}

export function user(name: string): Subject {
  return { kind: 'User', name, namespace: '' };
}

export function group(name: string): Subject {
  return { kind: 'Group', name, namespace: '' };
}

export function account(name: string): Subject {
  return { kind: 'ServiceAccount', name, namespace: 'kube-system' };
}

const apiGroup = 'rbac.authorization.k8s.io';
const apiVersion = `${apiGroup}/v1`;

/** Default objects are kept up to date unless a user sets this annotation to false. */
const annotations = { 'rbac.authorization.kubernetes.io/autoupdate': 'true' };
const labels = { 'kubernetes.io/bootstrapping': 'rbac-defaults' };

export function roleObject({ name, namespace, rules, aggregatesTo, gathers }: DefaultRole): ApiObject {
  const aggregation =
    gathers === null
      ? {}
      : { aggregationRule: { clusterRoleSelectors: [{ matchLabels: { [gatherLabel(gathers)]: 'true' } }] } };
  const ownLabels = aggregatesTo === null ? {} : { [gatherLabel(aggregatesTo)]: 'true' };
  return {
    kind: namespace === '' ? 'ClusterRole' : 'Role',
    apiVersion,
    metadata: metadataOf(name, namespace, { ...labels, ...ownLabels }),
    ...aggregation,
    rules: gathers === null ? rules.map(writeRule) : null,
  };
}

export function bindingObject({ name, namespace, role, subjects }: DefaultBinding): ApiObject {
  const isLocal = namespace !== '';
  const written = subjects.map((subject) =>
    subject.kind === 'ServiceAccount'
      ? { kind: subject.kind, name: subject.name, namespace: subject.namespace }
      : { kind: subject.kind, apiGroup, name: subject.name },
  );
  return {
    kind: isLocal ? 'RoleBinding' : 'ClusterRoleBinding',
    apiVersion,
    metadata: metadataOf(name, namespace, labels),
    ...(written.length === 0 ? {} : { subjects: written }),
    roleRef: { apiGroup, kind: isLocal ? 'Role' : 'ClusterRole', name: role },
  };
}

function metadataOf(
  name: string,
  namespace: string,
  ownLabels: Readonly<Record<string, string>>,
): ApiObject['metadata'] {
  return { name, ...(namespace === '' ? {} : { namespace }), labels: ownLabels, annotations };
}

function gatherLabel(role: AggregatedRole): string {
  return `${apiGroup}/aggregate-to-${role}`;
}

function words(text: string): readonly string[] {
  return text
    .split(' ')
    .filter((word) => word !== '')
    .sort();
}
