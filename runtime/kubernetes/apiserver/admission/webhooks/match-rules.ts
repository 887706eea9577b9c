/**
 * Matches a request against the rules of a webhook or policy.
 * (k8s.io/apiserver/pkg/admission/plugin/webhook/predicates) Pure.
 */

import {
  type LabelSelector,
  type Labels,
  matchesLabels,
  type Requirement,
} from '../../../api/selectors/label-selector.ts';
import type { Resource } from '../../resources/resource.ts';
import type { Asked } from '../plugin.ts';

export interface Rule {
  readonly operations?: readonly string[] | undefined;
  readonly apiGroups?: readonly string[] | undefined;
  readonly apiVersions?: readonly string[] | undefined;
  readonly resources?: readonly string[] | undefined;
  readonly resourceNames?: readonly string[] | undefined;
  readonly scope?: string | undefined;
}

/**
 * Finds the version of the resource that the rules match: the request's own version, or an equivalent one.
 * @param equivalents the resources that serve the same objects in other versions
 * @returns null if no rule matches
 */
export function matchRules(
  rules: readonly Rule[],
  asked: Asked,
  equivalents: readonly Resource[],
): Resource | null {
  const isOwn = rules.some((rule) => fits(rule, asked, asked.resource));
  if (isOwn) return asked.resource;
  return equivalents.find((other) => rules.some((rule) => fits(rule, asked, other))) ?? null;
}

function fits(rule: Rule, asked: Asked, { group, version, resource, namespaced }: Resource): boolean {
  const has = (list: readonly string[] | undefined, value: string): boolean =>
    list?.some((one) => one === '*' || one === value) === true;
  const scope = rule.scope ?? '*';
  // Use the scope of the resource, not the path: a Namespace object is cluster-scoped, although its path
  // contains a namespace.
  const isWithin = namespaced;
  return (
    has(rule.operations, asked.operation) &&
    has(rule.apiGroups, group) &&
    has(rule.apiVersions, version) &&
    (scope === '*' || (scope === 'Namespaced') === isWithin) &&
    (rule.resources ?? []).some((one) => fitsResource(one, resource, asked.subresource)) &&
    ((rule.resourceNames ?? []).length === 0 || rule.resourceNames?.includes(asked.name) === true)
  );
}

/** `pods` and `*` do not match subresources. `pods/*` matches the pods and all of their subresources. */
function fitsResource(pattern: string, resource: string, subresource: string): boolean {
  const [plural = '', sub = ''] = pattern.split('/');
  return (plural === '*' || plural === resource) && (sub === '*' || sub === subresource);
}

/**
 * Webhook configurations and policies are exempt: otherwise a broken webhook or policy could prevent its own
 * deletion. So are the agent's records of manifests, without which it could not undo such a release.
 */
export function isExempt({ resource: { group, resource }, user, namespace, name }: Asked): boolean {
  if (user.name === 'system:apiserver' && namespace === 'kube-system' && group === '')
    return /^(configmaps|secrets) (trial\.)?trivet-(fleet-)?manifests\b/.test(`${resource} ${name}`);
  return group === 'admissionregistration.k8s.io' && exempt.has(resource);
}

const exempt: ReadonlySet<string> = new Set([
  'mutatingwebhookconfigurations',
  'validatingwebhookconfigurations',
  'mutatingadmissionpolicies',
  'mutatingadmissionpolicybindings',
  'validatingadmissionpolicies',
  'validatingadmissionpolicybindings',
]);

/** @param selector a `metav1.LabelSelector`; a missing or empty one matches everything */
export function matchesSelector(selector: unknown, labels: Labels): boolean {
  return matchesLabels(readSelector(selector), labels);
}

const operators: Readonly<Record<string, Requirement['operator']>> = {
  In: 'in',
  NotIn: 'notIn',
  Exists: 'exists',
  DoesNotExist: 'doesNotExist',
};

function readSelector(selector: unknown): LabelSelector {
  const { matchLabels = {}, matchExpressions = [] } = (selector ?? {}) as {
    readonly matchLabels?: Labels;
    readonly matchExpressions?: readonly { key: string; operator: string; values?: readonly string[] }[];
  };
  return [
    ...Object.entries(matchLabels).map(([key, value]) => ({ key, operator: 'in' as const, values: [value] })),
    ...matchExpressions.map(({ key, operator, values = [] }) => ({
      key,
      values,
      operator: operators[operator] ?? 'exists',
    })),
  ];
}
