/**
 * Finds type errors in the expressions of a ValidatingAdmissionPolicy, and writes them into the policy's
 * status. Each generation of a policy is checked once. (pkg/controller/validatingadmissionpolicystatus)
 */
import type { ApiObject, ObjectLike } from '../../api/objects/object-bytes.ts';
import type {
  ExpressionWarning,
  ValidatingAdmissionPolicy,
} from '../../api/schemas/generated/types/api-admissionregistration-v1.ts';
import type { ControllerContext } from '../../client/controller-context.ts';
import { runWriter } from '../../client/machinery/controller.ts';
import { keyOf, refIn, resources } from '../../client/object-ref.ts';
import type { Write } from '../../client/writes.ts';

/** Checks the expressions of a policy against the schemas of the kinds that the policy matches. */
export type CheckPolicy = (policy: ApiObject) => Promise<readonly ExpressionWarning[]>;

export interface ObservedPolicy {
  /** null if the policy was deleted, or if its current generation has already been checked */
  readonly policy: ApiObject | null;
  readonly warnings: readonly ExpressionWarning[];
}

const controllerName = 'validatingadmissionpolicy-status-controller';

export function planPolicyStatus({ policy, warnings }: ObservedPolicy): readonly Write[] {
  if (policy === null) return [];
  const { name = '', generation } = policy.metadata;
  const body = {
    kind: 'ValidatingAdmissionPolicy',
    apiVersion: 'admissionregistration.k8s.io/v1',
    metadata: { name },
    status: {
      observedGeneration: generation,
      typeChecking: warnings.length === 0 ? {} : { expressionWarnings: warnings },
    },
  };
  const ref = { ...refIn(resources.admissionPolicies, { name }), subresource: 'status' };
  return [{ kind: 'patch', ref, patch: { kind: 'apply', force: true, body } }];
}

export function runPolicyChecks(context: ControllerContext, check: CheckPolicy): void {
  const client = context.clientOf(controllerName);
  const policies = context.informers.of(resources.admissionPolicies);
  runWriter(context, client, {
    name: 'admission policy types',
    sources: [{ informer: policies, keysOf: (policy) => (isChecked(policy) ? [] : [keyOf(policy)]) }],
    observe: async (key): Promise<ObservedPolicy> => {
      const policy = policies.lister.byKey(key);
      if (policy === null || isChecked(policy)) return { policy: null, warnings: [] };
      return { policy, warnings: await check(policy) };
    },
    plan: planPolicyStatus,
  });
}

function isChecked(policy: ObjectLike<ValidatingAdmissionPolicy>): boolean {
  return Number(policy.metadata.generation ?? 0) <= Number(policy.status?.observedGeneration ?? 0);
}
