/**
 * Estimates the highest cost of a schema's rule and of its message expression.
 * (k8s.io/apiextensions-apiserver/pkg/apiserver/schema/cel/compilation.go) Pure.
 */

import type { ValidationRule } from '../../../api/schemas/generated/types/apiextensions-v1.ts';
import { highestCost } from '../../cel/cost.ts';
import { bool, optionalOf, string } from '../../cel/types.ts';
import type { Schema } from '../schema/schema.ts';
import { extentOfSchema } from './schema-extent.ts';
import { typeOfSchema } from './schema-type.ts';

export interface RuleCost {
  /** The cost of one evaluation of the rule. `message` is the cost of its message expression. */
  readonly rule: number;
  readonly message: number;
}

/**
 * The cost is 0 if the rule cannot be compiled, because that error is reported elsewhere.
 * @param place the schema that contains the rule
 */
export function costOfRule(rule: ValidationRule, place: Schema, isRoot: boolean): RuleCost {
  const [type, extent] = [typeOfSchema(place, isRoot), extentOfSchema(place, isRoot)];
  if (type === null || extent === null) return { rule: 0, message: 0 };
  const oldSelf = rule.optionalOldSelf === true ? optionalOf(type) : type;
  const variables = { self: type, oldSelf };
  const extents = { self: extent, oldSelf: extent };
  const message = (rule.messageExpression ?? '').trim();
  return {
    rule: highestCost(rule.rule.trim(), { variables, results: [bool] }, extents) ?? 0,
    message: message === '' ? 0 : (highestCost(message, { variables, results: [string] }, extents) ?? 0),
  };
}
