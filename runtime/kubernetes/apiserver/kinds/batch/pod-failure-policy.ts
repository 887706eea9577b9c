/**
 * Checks the rules that decide what happens to a job when one of its pods fails.
 * (pkg/apis/batch/validation/validation.go) Pure.
 */

import { labelKey } from '../../../api/objects/name-rules.ts';
import type {
  JobSpec,
  PodFailurePolicy,
  PodFailurePolicyOnExitCodesRequirement,
  PodFailurePolicyOnPodConditionsPattern,
  PodFailurePolicyRule,
} from '../../../api/schemas/generated/types/api-batch-v1.ts';
import type { FieldError } from '../../../api/status.ts';
import { duplicate, invalidAsWhole, invalidValue, notSupported, required, tooMany } from '../field-errors.ts';
import { checkName, inList, repeatTest, when } from '../meta/field-checks.ts';

const maxRules = 20;
const maxExitCodes = 255;
const maxPatterns = 20;
const actions = ['Count', 'FailIndex', 'FailJob', 'Ignore'];
const operators = ['In', 'NotIn'];
const statuses = ['False', 'True', 'Unknown'];

export function checkFailurePolicy(policy: PodFailurePolicy, spec: JobSpec, field: string): FieldError[] {
  const rules = policy.rules ?? [];
  const { containers, initContainers } = spec.template?.spec ?? {};
  const names = new Set([...(containers ?? []), ...(initContainers ?? [])].map(({ name }) => name));
  const hasIndexLimit = (spec.backoffLimitPerIndex ?? null) !== null;
  return [
    ...when(rules.length > maxRules, tooMany(`${field}.rules`, rules.length, maxRules)),
    ...inList(rules, `${field}.rules`, (rule, at) => checkRule(rule, names, hasIndexLimit, at)),
  ];
}

function checkRule(
  rule: PodFailurePolicyRule,
  containers: ReadonlySet<string>,
  hasIndexLimit: boolean,
  field: string,
): FieldError[] {
  const { onExitCodes: codes } = rule;
  const patterns = rule.onPodConditions ?? [];
  const both = 'specifying both OnExitCodes and OnPodConditions is not supported';
  const none = 'specifying one of OnExitCodes and OnPodConditions is required';
  const atPatterns = `${field}.onPodConditions`;
  return [
    ...checkAction(rule.action ?? '', hasIndexLimit, `${field}.action`),
    ...(codes ? checkExitCodes(codes, containers, `${field}.onExitCodes`) : []),
    ...when(patterns.length > maxPatterns, tooMany(atPatterns, patterns.length, maxPatterns)),
    ...inList(patterns, atPatterns, checkPattern),
    ...when(!!codes && patterns.length > 0, invalidAsWhole(field, both)),
    ...when(codes === undefined && patterns.length === 0, invalidAsWhole(field, none)),
  ];
}

function checkAction(action: string, hasIndexLimit: boolean, field: string): FieldError[] {
  if (action !== 'FailIndex') return checkRequiredOneOf(action, actions, field);
  return when(!hasIndexLimit, invalidValue(field, action, 'requires the backoffLimitPerIndex to be set'));
}

function checkPattern(pattern: PodFailurePolicyOnPodConditionsPattern, field: string): FieldError[] {
  return [
    ...checkName(labelKey, pattern.type ?? '', `${field}.type`),
    ...checkRequiredOneOf(pattern.status ?? '', statuses, `${field}.status`),
  ];
}

function checkExitCodes(
  { operator, containerName, values }: PodFailurePolicyOnExitCodesRequirement,
  containers: ReadonlySet<string>,
  field: string,
): FieldError[] {
  const codes = values ?? [];
  const at = `${field}.values`;
  const repeats = repeatTest<number>();
  const isUnknown = (containerName ?? null) !== null && !containers.has(containerName!);
  const unknown = 'must be one of the container or initContainer names in the pod template';
  return [
    ...checkRequiredOneOf(operator ?? '', operators, `${field}.operator`),
    ...when(isUnknown, invalidValue(`${field}.containerName`, containerName, unknown)),
    ...when(codes.length === 0, invalidValue(at, values, 'at least one value is required')),
    ...when(codes.length > maxExitCodes, tooMany(at, codes.length, maxExitCodes)),
    ...inList(codes, at, (code, each) => [
      ...when(operator === 'In' && code === 0, invalidValue(each, code, 'must not be 0 for the In operator')),
      ...when(repeats(code), duplicate(each, code)),
    ]),
    ...when(
      codes.some((code, index) => index > 0 && codes[index - 1]! > code),
      invalidValue(at, values, 'must be ordered'),
    ),
  ];
}

function checkRequiredOneOf(word: string, known: readonly string[], field: string): FieldError[] {
  if (word === '') {
    const list = known.map((each) => JSON.stringify(each)).join(' ');
    return [required(field, `valid values: [${list}]`)];
  }
  return when(!known.includes(word), notSupported(field, word, known));
}
