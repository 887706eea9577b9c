/**
 * Compiles the rules of a schema (`x-kubernetes-validations`) to a tree. Parts of the schema without rules
 * are left out. (k8s.io/apiextensions-apiserver/pkg/apiserver/schema/cel/compilation.go) Pure.
 */

import type { ValidationRule } from '../../../api/schemas/generated/types/apiextensions-v1.ts';
import { highestCost } from '../../cel/cost.ts';
import { compileRule, type Rule } from '../../cel/rule.ts';
import { bool, optionalOf, string, type Type } from '../../cel/types.ts';
import type { Schema } from '../schema/schema.ts';
import { isResource, itemsOf, propertyOf, valuesOf } from '../schema/schema.ts';
import { extentOfSchema } from './schema-extent.ts';
import { typeOfSchema } from './schema-type.ts';

export interface RuleTree {
  readonly schema: Schema;
  readonly type: Type;
  readonly rules: readonly RuleAtPath[];
  readonly properties: ReadonlyMap<string, RuleTree>;
  readonly items: RuleTree | null;
  readonly values: RuleTree | null;
  /** Further rules for the same value. */
  readonly allOf: readonly RuleTree[];
}

export interface RuleAtPath {
  readonly source: ValidationRule;
  readonly compiled: CompiledRule;
}

export type CompiledRule =
  | {
      readonly kind: 'rule';
      readonly rule: Rule;
      readonly message: Rule | null;
      /**
       * True if the rule reads `oldSelf`. Such a rule is skipped if there is no old value, unless
       * `optionalOldSelf` is set.
       */
      readonly usesOldSelf: boolean;
    }
  | { readonly kind: 'fault'; readonly of: 'rule' | 'messageExpression'; readonly message: string };

/**
 * @param isRoot true if the schema describes a whole object, which always has a kind and metadata
 * @returns null if there are no rules
 */
export function compileRules(schema: Schema, isRoot: boolean): RuleTree | null {
  return compileTree(schema, schema, typeOfSchema(schema, isRoot));
}

/**
 * @param ruleSchema the schema whose rules are compiled. This is the same as `typeSchema`, except inside an
 * `allOf`, whose items contain rules but no types.
 * @param typeSchema the schema that defines the type of the value
 */
function compileTree(ruleSchema: Schema, typeSchema: Schema, type: Type | null): RuleTree | null {
  if (type === null) return null;
  const below = (nextRules: Schema | null, nextType: Schema | null): RuleTree | null =>
    nextRules === null || nextType === null
      ? null
      : compileTree(nextRules, nextType, typeOfSchema(nextType, isResource(nextType)));
  const properties = Object.entries(ruleSchema.properties ?? {}).flatMap(([name, one]) => {
    const tree = below(one, propertyOf(typeSchema, name));
    return tree === null ? [] : [[name, tree] as const];
  });
  const tree: RuleTree = {
    schema: typeSchema,
    type,
    rules: (ruleSchema['x-kubernetes-validations'] ?? []).map((source) => ({
      source,
      compiled: compileOne(source, type),
    })),
    properties: new Map(properties),
    items: below(itemsOf(ruleSchema), itemsOf(typeSchema)),
    values: below(valuesOf(ruleSchema), valuesOf(typeSchema)),
    allOf: (ruleSchema.allOf ?? [])
      .map((one) => compileTree(one, typeSchema, type))
      .filter((one) => one !== null),
  };
  const isEmpty =
    tree.rules.length + tree.properties.size + tree.allOf.length === 0 &&
    tree.items === null &&
    tree.values === null;
  return isEmpty ? null : tree;
}

export function compileOne(source: ValidationRule, type: Type): CompiledRule {
  const variables = variablesOf(source, type);
  const rule = compileRule(source.rule.trim(), { variables, results: [bool] });
  if (rule.kind === 'fault') {
    const message = rule.isResult
      ? 'cel expression must evaluate to a bool'
      : `compilation failed: ${rule.message}`;
    return { kind: 'fault', of: 'rule', message };
  }
  const usesOldSelf = rule.rule.uses.has('oldSelf');
  const expression = source.messageExpression ?? '';
  if (expression === '') return { kind: 'rule', rule: rule.rule, message: null, usesOldSelf };
  const message = compileRule(expression.trim(), { variables, results: [string] });
  if (message.kind === 'rule') return { kind: 'rule', rule: rule.rule, message: message.rule, usesOldSelf };
  const why = message.isResult
    ? 'messageExpression must evaluate to a string'
    : `messageExpression compilation failed: ${message.message}`;
  return { kind: 'fault', of: 'messageExpression', message: why };
}

/**
 * Estimates the highest cost of one evaluation of a rule, and of its message expression.
 * The cost is 0 if the rule cannot be compiled, because that error is reported elsewhere.
 * @param place the schema that contains the rule
 */
export function costOfRule(rule: ValidationRule, place: Schema, isRoot: boolean) {
  const [type, extent] = [typeOfSchema(place, isRoot), extentOfSchema(place, isRoot)];
  if (type === null || extent === null) return { rule: 0, message: 0 };
  const variables = variablesOf(rule, type);
  const extents = { self: extent, oldSelf: extent };
  const message = (rule.messageExpression ?? '').trim();
  return {
    rule: highestCost(rule.rule.trim(), { variables, results: [bool] }, extents) ?? 0,
    message: message === '' ? 0 : (highestCost(message, { variables, results: [string] }, extents) ?? 0),
  };
}

function variablesOf({ optionalOldSelf }: ValidationRule, type: Type) {
  return { self: type, oldSelf: optionalOldSelf === true ? optionalOf(type) : type };
}
