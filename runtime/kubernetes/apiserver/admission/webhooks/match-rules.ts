/**
 * Matches a request against the rules and selectors of a webhook or policy.
 * (k8s.io/apiserver/pkg/admission/plugin/webhook/predicates)
 */

import type { NamedRuleWithOperations } from '../../../api/schemas/generated/types/api-admissionregistration-v1.ts';
import type { LabelSelector } from '../../../api/schemas/generated/types/meta-v1.ts';
import { type Labels, matchesLabels } from '../../../api/selectors/label-selector.ts';
import { isEmptySelector, requirementsOf } from '../../kinds/meta/selection.ts';
import type { Resource } from '../../resources/resource.ts';
import type { Asked } from '../plugin.ts';
import type { Reads } from '../reads.ts';
import { existingNamespace } from '../reads.ts';

/**
 * Finds the version of the resource that the rules match: the request's own version, or an equivalent one.
 * @param equivalents the resources that serve the same objects in other versions
 * @returns null if no rule matches
 */
export function matchRules(
  rules: readonly NamedRuleWithOperations[],
  asked: Asked,
  equivalents: readonly Resource[],
): Resource | null {
  return [asked.resource, ...equivalents].find((one) => rules.some((rule) => fits(rule, asked, one))) ?? null;
}

function fits(
  rule: NamedRuleWithOperations,
  asked: Asked,
  { group, version, resource, namespaced }: Resource,
): boolean {
  const has = (list: readonly string[] | undefined, value: string): boolean =>
    list?.some((one) => one === '*' || one === value) === true;
  const scope = rule.scope ?? '*';
  return (
    has(rule.operations, asked.operation) &&
    has(rule.apiGroups, group) &&
    has(rule.apiVersions, version) &&
    // Use the scope of the resource, not the path: a Namespace object is cluster-scoped, although its path
    // contains a namespace.
    (scope === '*' || (scope === 'Namespaced') === namespaced) &&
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

/** A missing or empty selector matches everything. */
export function matchesSelector(selector: LabelSelector | undefined, labels: Labels): boolean {
  return matchesLabels(requirementsOf(selector ?? {}), labels);
}

/** Whether the new or the old object matches. A request without objects always matches. */
export function matchesObjects(selector: LabelSelector | undefined, { object, old }: Asked): boolean {
  const labelled = [object, old].filter((one) => one !== null);
  return (
    labelled.length === 0 ||
    labelled.some(({ metadata }) => matchesSelector(selector, metadata?.labels ?? {}))
  );
}

/**
 * A Namespace object is matched by its own labels. Other cluster-scoped objects always match.
 * @throws ApiError if the namespace does not exist
 */
export async function matchesNamespace(
  reads: Reads,
  selector: LabelSelector | undefined,
  asked: Asked,
): Promise<boolean> {
  const { resource, namespace, object, old } = asked;
  const isNamespace = resource.group === '' && resource.resource === 'namespaces';
  if (isNamespace) return matchesSelector(selector, (object ?? old)?.metadata.labels ?? {});
  // Most selectors are empty and match every namespace. Do not read the namespace for them.
  if (namespace === '' || isEmptySelector(selector)) return true;
  const found = await existingNamespace(reads, namespace);
  return matchesSelector(selector, found.metadata.labels ?? {});
}
