import type {
  ValidatingAdmissionPolicy,
  ValidatingAdmissionPolicyBinding,
} from '../../../api/schemas/generated/types/api-admissionregistration-v1.ts';
import { ApiError, type StatusReason } from '../../../api/status.ts';
import { bindingsOf, createExpressions, type Expressions, newBudget } from '../expressions/expressions.ts';
import { type Asked, type Plugin, refuse } from '../plugin.ts';
import { type Bound, boundPolicies, type PolicyOptions } from './bound-policies.ts';
import { type Complaint, decide } from './decide.ts';
import { paramsOf } from './params.ts';

export function admissionPolicies(options: PolicyOptions): Plugin {
  const expressions = createExpressions();
  return {
    validate: async (asked) => {
      const bound = await boundPolicies<ValidatingAdmissionPolicy, ValidatingAdmissionPolicyBinding>(
        options,
        asked,
        'validating',
      );
      if (bound.length === 0) return;
      const complaints = await Promise.all(
        bound.map((one) => complaintsOf(options, expressions, asked, one)),
      );
      report(asked, complaints.flat());
    },
  };
}

async function complaintsOf(
  options: PolicyOptions,
  expressions: Expressions,
  asked: Asked,
  { policy, binding }: Bound<ValidatingAdmissionPolicy, ValidatingAdmissionPolicyBinding>,
): Promise<readonly Complaint[]> {
  const { reads, authorizer, findParams } = options;
  const namespace = asked.namespace === '' ? null : await reads.get('namespaces', '', asked.namespace);
  const bindings = bindingsOf(asked, await authorizer(), namespace);
  const params = await paramsOf(findParams, asked, policy, binding);
  const isStrict = policy.spec?.failurePolicy !== 'Ignore';
  if (params.kind === 'failed') {
    const complaint = { policy, binding, reason: 'Invalid', message: params.why, index: 0 } as const;
    return isStrict ? [complaint] : [];
  }
  const budget = newBudget();
  return params.all.flatMap((one) =>
    decide(expressions, policy, { ...bindings, params: one }, { budget, annotate: asked.annotate }).map(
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
    .map(({ message, ...one }) => {
      const [policy, binding] = namesOf({ ...one, message });
      const validationActions = one.binding.spec?.validationActions ?? [];
      return { message, policy, binding, expressionIndex: one.index, validationActions };
    });
  if (noted.length > 0) {
    asked.annotate('validation.policy.admission.k8s.io/validation_failure', JSON.stringify(noted));
  }
  const denied = complaints.find((one) => acts(one, 'Deny'));
  if (denied === undefined) return;
  const [policy, binding] = namesOf(denied);
  const why = `ValidatingAdmissionPolicy '${policy}' with binding '${binding}' denied request: ${denied.message}`;
  const { message, details } = refuse(asked, why);
  throw new ApiError(reasons[denied.reason] ?? 'Invalid', message, {
    ...details,
    causes: [{ message: why }],
  });
}

function namesOf({ policy, binding }: Complaint): readonly [string, string] {
  return [policy.metadata?.name ?? '', binding.metadata?.name ?? ''];
}
