/** Evaluates one policy for one request and one parameter object. */

import type {
  ValidatingAdmissionPolicy,
  ValidatingAdmissionPolicyBinding,
  Validation,
} from '../../../api/schemas/generated/types/api-admissionregistration-v1.ts';
import type { Budget } from '../../cel/budget.ts';
import { type Bindings, type Evaluator, ExpressionError, lazyVariables } from '../expressions/expressions.ts';

export interface FailedValidation {
  readonly reason: string;
  readonly message: string;
  /** The index of the failed validation in the policy; 0 if something else failed. */
  readonly index: number;
}

export interface Complaint extends FailedValidation {
  readonly policy: ValidatingAdmissionPolicy;
  readonly binding: ValidatingAdmissionPolicyBinding;
}

const maxMessageLength = 5 * 1024;
const maxAnnotationLength = 10 * 1024;

export interface PolicyContext {
  readonly budget: Budget;
  readonly annotate: (key: string, value: string) => void;
}

export function decide(
  evaluator: Evaluator,
  { spec, metadata }: ValidatingAdmissionPolicy,
  given: Bindings,
  { budget, annotate }: PolicyContext,
): readonly FailedValidation[] {
  const isStrict = spec?.failurePolicy !== 'Ignore';
  const variables = lazyVariables(spec?.variables ?? [], (expression, before) =>
    evaluator(expression, { ...given, variables: before }, budget),
  );
  const bindings = { ...given, variables };
  const attempt = (expression: string): Attempt => attemptAt(evaluator, expression, bindings, budget);
  const conditions = (spec?.matchConditions ?? []).map(({ expression = '' }) => attempt(expression));
  // If one condition is false, the policy does not apply, even if other conditions cannot be evaluated.
  if (conditions.some((outcome) => outcome.kind === 'value' && outcome.value !== true)) return [];
  const failed = conditions.find((outcome) => outcome.kind === 'failed');
  if (failed !== undefined) return isStrict ? [{ reason: 'Invalid', message: failed.why, index: 0 }] : [];
  for (const { key, valueExpression = '' } of spec?.auditAnnotations ?? []) {
    const outcome = attempt(valueExpression);
    if (outcome.kind === 'failed' && isStrict) return [{ reason: 'Invalid', message: outcome.why, index: 0 }];
    const value = outcome.kind === 'value' && typeof outcome.value === 'string' ? outcome.value : '';
    if (value !== '') annotate(`${metadata?.name}/${key}`, value.slice(0, maxAnnotationLength));
  }
  return (spec?.validations ?? []).flatMap((validation, index) => {
    const outcome = attempt(validation.expression ?? '');
    if (outcome.kind === 'failed')
      return isStrict ? [{ reason: 'Invalid', message: outcome.why, index }] : [];
    if (outcome.value === true) return [];
    return [{ reason: validation.reason ?? 'Invalid', message: messageOf(validation, attempt), index }];
  });
}

type Attempt =
  { readonly kind: 'value'; readonly value: unknown } | { readonly kind: 'failed'; readonly why: string };

function attemptAt(evaluator: Evaluator, expression: string, bindings: Bindings, budget: Budget): Attempt {
  try {
    return { kind: 'value', value: evaluator(expression, bindings, budget) };
  } catch (error) {
    if (!(error instanceof ExpressionError)) throw error;
    return { kind: 'failed', why: error.message };
  }
}

/**
 * The result of `messageExpression`, if it is a single line and not too long. Otherwise `message`, or a
 * default text if `message` is empty.
 */
function messageOf(
  { expression = '', message = '', messageExpression = '' }: Validation,
  attempt: (expression: string) => Attempt,
): string {
  const made = messageExpression === '' ? null : attempt(messageExpression);
  const text = made?.kind === 'value' && typeof made.value === 'string' ? made.value.trim() : '';
  if (text !== '' && text.length <= maxMessageLength && !text.includes('\n')) return text;
  return message.trim() === '' ? `failed expression: ${expression.trim()}` : message.trim();
}
