/** Checks the CEL rules in a schema. (…/apis/apiextensions/validation, x-kubernetes-validations) Pure. */

import type { ValidationRule } from '../../../api/schemas/generated/types/apiextensions-v1.ts';
import type { FieldError } from '../../../api/status.ts';
import { compileOne, costOfRule } from '../../custom-resources/rules/compile-rules.ts';
import { maxOccurrencesInRequest } from '../../custom-resources/rules/schema-extent.ts';
import { typeOfSchema } from '../../custom-resources/rules/schema-type.ts';
import {
  isResource,
  itemsOf,
  listTypeOf,
  propertyOf,
  type Schema,
  valuesOf,
} from '../../custom-resources/schema/schema.ts';
import { forbiddenField, invalidValue, required } from '../field-errors.ts';
import { checkOneOf, inList, when } from '../meta/field-checks.ts';

/** @param limitsCost whether the estimated cost of the rules is limited */
export function checkRules(
  schema: Schema,
  field: string,
  { limitsCost }: { readonly limitsCost: boolean },
): readonly FieldError[] {
  const costs: CostAtPath[] | null = limitsCost ? [] : null;
  const errors = checkPosition(schema, schema, field, {
    isRoot: true,
    uncorrelatable: null,
    maxOccurrences: 1,
    costs,
  });
  return [...errors, ...checkTotal(costs ?? [], field)];
}

interface CostAtPath {
  readonly field: string;
  readonly cost: number;
}

const maxRuleCost = 10_000_000;
const maxSchemaCost = 100_000_000;
/** If all rules together cost too much, at most this many rules are named in separate errors. */
const maxNamedRules = 4;

/**
 * If all rules together cost too much, returns an error for each of the most expensive rules, and one error
 * for the whole schema.
 */
function checkTotal(costs: readonly CostAtPath[], field: string): readonly FieldError[] {
  const total = costs.reduce((sum, { cost }) => sum + cost, 0);
  if (total <= maxSchemaCost) return [];
  const mostExpensive = costs.toSorted((a, b) => b.cost - a.cost).slice(0, maxNamedRules);
  const part = 'contributed to estimated rule cost total exceeding cost limit for entire OpenAPIv3 schema';
  const whole = costMessage(
    'x-kubernetes-validations estimated rule cost total for entire OpenAPIv3 schema',
    total,
    maxSchemaCost,
  );
  return [
    ...mostExpensive.filter(({ cost }) => cost > 0).map((one) => forbiddenField(one.field, part)),
    forbiddenField(field, whole),
  ];
}

function costMessage(what: string, cost: number, limit: number): string {
  const times = cost / limit;
  const factor = times > 100 ? 'more than 100x' : `${times.toFixed(times < 1.5 ? 6 : 1)}x`;
  const hint =
    'try simplifying the rule, or adding maxItems, maxProperties, and maxLength where arrays, maps, and strings are declared';
  return `${what} exceeds budget by factor of ${factor} (${hint})`;
}

interface Position {
  readonly isRoot: boolean;
  /**
   * The path of an enclosing field in which new values cannot be paired with their old values. Rules below
   * that field cannot use `oldSelf`. Null if there is no such field.
   */
  readonly uncorrelatable: string | null;
  /** How often a value of this schema can occur in one object; null if there is no limit. */
  readonly maxOccurrences: number | null;
  /** The costs of all rules so far; null if the cost is not limited. */
  readonly costs: CostAtPath[] | null;
}

/**
 * @param ruleSchema the schema whose rules are checked. It differs from `valueSchema` inside an `allOf`,
 *   whose items contain rules but no types.
 * @param valueSchema the schema of the values that the rules check
 */
function checkPosition(
  ruleSchema: Schema,
  valueSchema: Schema | null,
  field: string,
  where: Position,
): readonly FieldError[] {
  if (valueSchema === null) return [];
  const below = (
    [next, nextValueSchema]: readonly [Schema | null, Schema | null],
    step: string,
    { breaks, times = 1 }: { readonly breaks: boolean; readonly times?: number | bigint | null },
  ) => {
    const at = `${field}.${step}`;
    const uncorrelatable = where.uncorrelatable ?? (breaks ? at : null);
    const isBounded = where.maxOccurrences !== null && times !== null;
    const maxOccurrences = isBounded ? Number(where.maxOccurrences) * Number(times) : null;
    const within = { isRoot: false, uncorrelatable, maxOccurrences, costs: where.costs };
    return next === null ? [] : checkPosition(next, nextValueSchema, at, within);
  };
  return [
    ...inList(ruleSchema['x-kubernetes-validations'], `${field}.x-kubernetes-validations`, (rule, at) =>
      checkRule(rule, valueSchema, at, where),
    ),
    ...Object.entries(ruleSchema.properties ?? {}).flatMap(([name, property]) =>
      below([property, propertyOf(valueSchema, name)], `properties[${name}]`, { breaks: false }),
    ),
    ...below([itemsOf(ruleSchema), itemsOf(valueSchema)], 'items', {
      breaks: listTypeOf(valueSchema) !== 'map',
      times: valueSchema.maxItems ?? null,
    }),
    ...below([valuesOf(ruleSchema), valuesOf(valueSchema)], 'additionalProperties', {
      breaks: false,
      times: valueSchema.maxProperties ?? null,
    }),
    ...(ruleSchema.allOf ?? []).flatMap((one, index) =>
      checkPosition(one, valueSchema, `${field}.allOf[${index}]`, where),
    ),
  ];
}

const reasons = ['FieldValueDuplicate', 'FieldValueForbidden', 'FieldValueInvalid', 'FieldValueRequired'];

function checkRule(
  rule: ValidationRule,
  valueSchema: Schema,
  field: string,
  where: Position,
): readonly FieldError[] {
  const text = (rule.rule ?? '').trim();
  const message = (rule.message ?? '').trim();
  const breaks = /[\r\n]/;
  return [
    ...(text === ''
      ? [required(`${field}.rule`, 'rule is not specified')]
      : checkExpression(rule, valueSchema, field, where)),
    ...when(
      (rule.message ?? '') !== '' && message === '',
      invalidValue(`${field}.message`, rule.message, 'message must be non-empty if specified'),
    ),
    ...when(
      breaks.test(message),
      invalidValue(`${field}.message`, rule.message, 'message must not contain line breaks'),
    ),
    ...when(
      message === '' && breaks.test(text),
      required(`${field}.message`, 'message must be specified if rule contains line breaks'),
    ),
    ...(rule.reason ? checkOneOf(rule.reason, `${field}.reason`, reasons) : []),
    ...checkFieldPath(rule.fieldPath ?? '', valueSchema, `${field}.fieldPath`),
  ];
}

function checkExpression(
  rule: ValidationRule,
  valueSchema: Schema,
  field: string,
  where: Position,
): readonly FieldError[] {
  const type = typeOfSchema(valueSchema, where.isRoot || isResource(valueSchema));
  if (type === null) {
    const why =
      'compilation failed: rules cannot access this value, because the schema gives no type for it, or for its items or values';
    return [invalidValue(`${field}.rule`, rule.rule, why)];
  }
  const compiled = compileOne(rule, type);
  if (compiled.kind === 'fault') {
    const value = compiled.of === 'rule' ? rule.rule : rule.messageExpression;
    return [invalidValue(`${field}.${compiled.of}`, value, compiled.message)];
  }
  return [
    ...checkCost(rule, valueSchema, field, where),
    ...checkOldSelf(rule, field, where, compiled.usesOldSelf),
  ];
}

function checkCost(
  rule: ValidationRule,
  valueSchema: Schema,
  field: string,
  where: Position,
): readonly FieldError[] {
  if (where.costs === null) return [];
  const isRoot = where.isRoot || isResource(valueSchema);
  const cost = costOfRule(rule, valueSchema, isRoot);
  const times = where.maxOccurrences ?? maxOccurrencesInRequest(valueSchema, isRoot);
  const placed = [
    { field: `${field}.rule`, cost: cost.rule * times, what: 'estimated rule cost' },
    { field: `${field}.messageExpression`, cost: cost.message, what: 'estimated messageExpression cost' },
  ];
  where.costs.push(...placed);
  return placed.flatMap(({ field: at, cost, what }) =>
    when(cost > maxRuleCost, forbiddenField(at, costMessage(what, cost, maxRuleCost))),
  );
}

function checkOldSelf(
  rule: ValidationRule,
  field: string,
  { uncorrelatable }: Position,
  usesOldSelf: boolean,
): readonly FieldError[] {
  if (!usesOldSelf) {
    const why = 'may not be set if oldSelf is not used in rule';
    return when(rule.optionalOldSelf === true, invalidValue(`${field}.optionalOldSelf`, true, why));
  }
  if (uncorrelatable === null) return [];
  const why = `oldSelf cannot be used on the uncorrelatable portion of the schema within ${uncorrelatable}`;
  return [invalidValue(`${field}.rule`, rule.rule, why)];
}

function checkFieldPath(path: string, valueSchema: Schema, field: string): readonly FieldError[] {
  if (path === '') return [];
  const wrong = (why: string): readonly FieldError[] => [invalidValue(field, path, `fieldPath ${why}`)];
  const steps = path.match(/\.[^.[\]]+|\['(?:\\.|[^'\\])*'\]/g) ?? [];
  if (steps.join('') !== path) return wrong(`must be a valid path: expected [ or . but got: ${path}`);
  let schema: Schema | null = valueSchema;
  for (const step of steps) {
    const name = step.startsWith('.') ? step.slice(1) : step.slice(2, -2).replace(/\\(.)/g, '$1');
    schema = schema === null ? null : (propertyOf(schema, name) ?? valuesOf(schema));
  }
  return schema === null ? wrong('must be a valid path: does not refer to a valid field') : [];
}
