/** Finds the admission policies and bindings that match a request. */
import type {
  MatchResources,
  ValidatingAdmissionPolicy,
  ValidatingAdmissionPolicyBinding,
} from '../../../api/schemas/generated/types/api-admissionregistration-v1.ts';
import type { Authorizer } from '../../authorization/authorizer.ts';
import type { Resource } from '../../resources/resource.ts';
import type { Asked } from '../plugin.ts';
import type { Reads } from '../reads.ts';
import { isExempt, matchesNamespace, matchesObjects, matchRules } from '../webhooks/match-rules.ts';
import type { FindParams } from './params.ts';

export interface PolicyOptions {
  readonly reads: Reads;
  readonly authorizer: () => Promise<Authorizer>;
  /** The other resources that serve the same objects, in another version or group. */
  readonly equivalents: (resource: Resource) => readonly Resource[];
  readonly findParams: FindParams;
}

/**
 * Authentication and authorization reviews are exempt from policies, because other components of the cluster
 * would fail if a policy refused their reviews. (pkg/kubeapiserver/admission/exclusion)
 */
function isReview({ resource: { group, resource } }: Asked): boolean {
  return reviews.has(`${resource}.${group}`);
}

const reviews: ReadonlySet<string> = new Set([
  'selfsubjectreviews.authentication.k8s.io',
  'tokenreviews.authentication.k8s.io',
  ...[
    'localsubjectaccessreviews',
    'selfsubjectaccessreviews',
    'selfsubjectrulesreviews',
    'subjectaccessreviews',
  ].map((resource) => `${resource}.authorization.k8s.io`),
]);

export interface Bound<Policy, Binding> {
  readonly policy: Policy;
  readonly binding: Binding;
}

const sources = {
  validating: { policies: 'policies', bindings: 'policyBindings' },
  mutating: { policies: 'mutatingPolicies', bindings: 'mutatingBindings' },
} as const;

export async function boundPolicies<
  Policy extends Pick<ValidatingAdmissionPolicy, 'metadata' | 'spec'>,
  Binding extends Pick<ValidatingAdmissionPolicyBinding, 'spec'>,
>(
  options: PolicyOptions,
  asked: Asked,
  sort: keyof typeof sources,
): Promise<readonly Bound<Policy, Binding>[]> {
  if (isExempt(asked) || isReview(asked)) return [];
  const { reads } = options;
  const bindings = (await reads.list(sources[sort].bindings, '')) as unknown as Binding[];
  if (bindings.length === 0) return [];
  const policies = (await reads.list(sources[sort].policies, '')) as unknown as Policy[];
  const found: Bound<Policy, Binding>[] = [];
  for (const policy of policies) {
    if (!(await isAbout(options, policy.spec?.matchConstraints, asked))) continue;
    for (const binding of bindings) {
      if (binding.spec?.policyName !== policy.metadata?.name) continue;
      const { matchResources } = binding.spec ?? {};
      if (matchResources === undefined || (await isAbout(options, matchResources, asked))) {
        found.push({ policy, binding });
      }
    }
  }
  return found;
}

/**
 * Whether the rules match the request. If there are no resource rules, every resource matches. So a binding
 * without rules applies to all resources that its policy matches.
 */
async function isAbout(
  { reads, equivalents }: PolicyOptions,
  match: MatchResources | undefined,
  asked: Asked,
): Promise<boolean> {
  const { resourceRules = [], excludeResourceRules = [], matchPolicy = 'Equivalent' } = match ?? {};
  const others = matchPolicy === 'Equivalent' ? equivalents(asked.resource) : [];
  if (matchRules(excludeResourceRules, asked, others) !== null) return false;
  if (resourceRules.length > 0 && matchRules(resourceRules, asked, others) === null) return false;
  if (!matchesObjects(match?.objectSelector, asked)) return false;
  return await matchesNamespace(reads, match?.namespaceSelector, asked);
}
