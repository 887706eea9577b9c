/** Checks the CEL match conditions that decide whether a webhook is called. */
import type { MatchCondition } from '../../../api/schemas/generated/types/api-admissionregistration-v1.ts';
import type { Authorizer } from '../../authorization/authorizer.ts';
import { bindingsOf, createEvaluator, newBudget } from '../expressions/expressions.ts';
import type { Asked } from '../plugin.ts';

/** Whether the condition is true. Rejects or throws if the expression cannot be evaluated. */
export type EvaluateCondition = (expression: string, asked: Asked) => Promise<boolean> | boolean;

export type Outcome =
  { readonly kind: 'all' } | { readonly kind: 'not' } | { readonly kind: 'failed'; readonly why: string };

/** If one condition is false, the webhook is not called, even if other conditions cannot be evaluated. */
export async function checkConditions(
  conditions: readonly MatchCondition[],
  asked: Asked,
  evaluate: EvaluateCondition,
): Promise<Outcome> {
  const failures: string[] = [];
  for (const { expression = '' } of conditions) {
    try {
      if (!(await evaluate(expression, asked))) return { kind: 'not' };
    } catch (error) {
      failures.push((error as Error).message);
    }
  }
  return failures.length === 0 ? { kind: 'all' } : { kind: 'failed', why: failures.join(', ') };
}

/** @param authorizer resolves when this node has loaded the RBAC rules */
export function celConditions(authorizer: () => Promise<Authorizer>): EvaluateCondition {
  const evaluator = createEvaluator();
  return async (expression, asked) => {
    const bindings = bindingsOf(asked, await authorizer(), null);
    return evaluator(expression, bindings, newBudget()) === true;
  };
}
