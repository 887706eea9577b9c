import type {
  ValidatingAdmissionPolicy,
  ValidatingAdmissionPolicyBinding,
} from '../../../api/schemas/generated/types/api-admissionregistration-v1.ts';
import type { StatusReason } from '../../../api/status.ts';
import { bindingsOf, createEvaluator, type Evaluator, newBudget } from '../expressions/expressions.ts';
import { type Asked, type Plugin, refuseWithCause } from '../plugin.ts';
import { type Bound, boundPolicies, type PolicyOptions } from './bound-policies.ts';
import { type Complaint, decide } from './decide.ts';
import { paramsOf } from './params.ts';

export function admissionPolicies(options: PolicyOptions): Plugin {
  const evaluator = createEvaluator();
  return {
    validate: async (asked) => {
      const bound = await boundPolicies<ValidatingAdmissionPolicy, ValidatingAdmissionPolicyBinding>(
        options,
        asked,
        'validating',
      );
      if (bound.length === 0) return;
      const complaints = await Promise.all(bound.map((one) => complaintsOf(options, evaluator, asked, one)));
      report(asked, complaints.flat());
    },
  };
}

async function complaintsOf(
  options: PolicyOptions,
  evaluator: Evaluator,
  asked: Asked,
  { policy, binding }: Bound<ValidatingAdmissionPolicy, ValidatingAdmissionPolicyBinding>,
): Promise<readonly Complaint[]> {
  const { reads, authorizer, findParams } = options;
  const namespace = asked.namespace === '' ? null : await reads.get('namespaces', '', asked.namespace);
  const bindings = bindingsOf(asked, await authorizer(), namespace);
  const params = await paramsOf(findParams, asked, policy, binding);
  if (params.kind === 'failed') {
    const complaint = { policy, binding, reason: 'Invalid', message: params.why, index: 0 } as const;
    return policy.spec?.failurePolicy === 'Ignore' ? [] : [complaint];
  }
  const budget = newBudget();
  return params.all.flatMap((one) =>
    decide(evaluator, policy, { ...bindings, params: one }, { budget, annotate: asked.annotate }).map(
      (said) => ({
        ...said,
        policy,
        binding,
      }),
    ),
  );
}

const reasons: Readonly<Record<string, StatusReason>> = {
  Unauthorized: 'Unauthorized',
  Forbidden: 'Forbidden',
  RequestEntityTooLarge: 'RequestEntityTooLarge',
};

function report(asked: Asked, complaints: readonly Complaint[]): void {
  const acts = ({ binding }: Complaint, action: string): boolean =>
    binding.spec?.validationActions?.includes(action) === true;
  for (const complaint of complaints.filter((one) => acts(one, 'Warn'))) {
    const [policy, binding] = namesOf(complaint);
    asked.warn(
      `Validation failed for ValidatingAdmissionPolicy '${policy}' with binding '${binding}': ${complaint.message}`,
    );
  }
  const noted = complaints
    .filter((one) => acts(one, 'Audit'))
    .map((one) => {
      const [policy, binding] = namesOf(one);
      const validationActions = one.binding.spec?.validationActions ?? [];
      return { message: one.message, policy, binding, expressionIndex: one.index, validationActions };
    });
  if (noted.length > 0) {
    asked.annotate('validation.policy.admission.k8s.io/validation_failure', JSON.stringify(noted));
  }
  const denied = complaints.find((one) => acts(one, 'Deny'));
  if (denied === undefined) return;
  const [policy, binding] = namesOf(denied);
  const why = `ValidatingAdmissionPolicy '${policy}' with binding '${binding}' denied request: ${denied.message}`;
  throw refuseWithCause(asked, why, { message: why }, reasons[denied.reason] ?? 'Invalid');
}

function namesOf({ policy, binding }: Complaint): readonly [string, string] {
  return [policy.metadata?.name ?? '', binding.metadata?.name ?? ''];
}
