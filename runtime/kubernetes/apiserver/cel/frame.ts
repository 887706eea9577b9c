/** The state of one evaluation. */
import type { Budget } from './budget.ts';
import type { Value } from './values.ts';

export interface Frame {
  /**
   * The values of the variables. The compiler has given each variable an index in this array. Undefined if a
   * variable has no value.
   */
  readonly slots: (Value | undefined)[];
  readonly budget: Budget;
}

/** Evaluates a part of an expression. Throws `EvaluationError` or `BudgetError`. */
export type Step = (frame: Frame) => Value;
