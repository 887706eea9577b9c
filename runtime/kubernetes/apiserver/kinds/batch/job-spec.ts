/**
 * Defaults and checks of a job's spec, also in the template of a cron job.
 * (pkg/apis/batch/validation/validation.go) Pure.
 */

import { isSet } from '../../../api/objects/read-path.ts';
import type {
  JobSpec,
  SuccessPolicy,
  SuccessPolicyRule,
} from '../../../api/schemas/generated/types/api-batch-v1.ts';
import type { FieldError } from '../../../api/status.ts';
import { checkPodTemplate, setPodTemplateDefaults } from '../core/pod-template.ts';
import { invalidValue, notSupported, required, tooLong, tooMany } from '../field-errors.ts';
import { checkDomainPrefixedPath } from '../meta/domain-names.ts';
import {
  checkAllNotNegative,
  checkNotNegative,
  checkOptionalOneOf,
  inList,
  when,
} from '../meta/field-checks.ts';
import { each, withChanged, withDefaults } from '../meta/set-defaults.ts';
import { countIndexes } from './index-intervals.ts';
import { checkFailurePolicy } from './pod-failure-policy.ts';

const maxParallelism = 100_000;
const maxFailedIndexesAllowed = 100_000;
/**
 * Above this number of completions, a job with a `backoffLimitPerIndex` has stricter limits: `parallelism`
 * and `maxFailedIndexes` must not exceed `maxWithManyCompletions`.
 */
const manyCompletions = 100_000;
const maxWithManyCompletions = 10_000;
const maxManagerLength = 63;

const maxRules = 20;
const maxIndexesLength = 64 * 1024;

/** Fills in the defaults that also apply to the template of a cron job. */
export function setJobTemplateDefaults(spec: JobSpec): JobSpec {
  return withChanged(spec, {
    template: setPodTemplateDefaults,
    podFailurePolicy: (policy) =>
      withChanged(policy, {
        rules: each((rule) =>
          withChanged(rule, {
            onPodConditions: each((pattern) => withDefaults(pattern, { status: 'True' })),
          }),
        ),
      }),
  });
}

export function checkJobSpec(spec: JobSpec, field: string): FieldError[] {
  const { completionMode, managedBy, podFailurePolicy, successPolicy } = spec;
  const isIndexed = completionMode === 'Indexed';
  return [
    ...checkAllNotNegative(
      spec,
      field,
      'parallelism',
      'completions',
      'activeDeadlineSeconds',
      'backoffLimit',
      'ttlSecondsAfterFinished',
      'backoffLimitPerIndex',
      'maxFailedIndexes',
    ),
    ...when(
      isSet(spec.maxFailedIndexes) && !isSet(spec.backoffLimitPerIndex),
      required(`${field}.backoffLimitPerIndex`, 'when maxFailedIndexes is specified'),
    ),
    ...(isSet(managedBy) ? checkManager(managedBy!, `${field}.managedBy`) : []),
    ...checkOptionalOneOf(completionMode, `${field}.completionMode`, ['NonIndexed', 'Indexed']),
    ...(isIndexed ? checkIndexed(spec, field) : []),
    ...(completionMode === 'NonIndexed' || !isSet(completionMode) ? checkNotIndexed(spec, field) : []),
    ...(podFailurePolicy ? checkFailurePolicy(podFailurePolicy, spec, `${field}.podFailurePolicy`) : []),
    ...(successPolicy ? checkSuccessPolicy(successPolicy, spec, `${field}.successPolicy`) : []),
    ...checkReplacement(spec, `${field}.podReplacementPolicy`),
    ...checkPodTemplate(spec.template, `${field}.template`),
    ...checkRestarts(spec, `${field}.template.spec.restartPolicy`),
  ];
}

function checkManager(name: string, field: string): FieldError[] {
  return [
    ...checkDomainPrefixedPath(name, field),
    ...when(name.length > maxManagerLength, tooLong(field, maxManagerLength)),
  ];
}

function checkIndexed(spec: JobSpec, field: string): FieldError[] {
  const { completions, parallelism = 0, maxFailedIndexes = 0, backoffLimitPerIndex } = spec;
  const [parallel, failed] = [`${field}.parallelism`, `${field}.maxFailedIndexes`];
  const wordsOfMany = `must be less than or equal to ${maxWithManyCompletions} when completions are above ${manyCompletions} and used with backoff limit per index`;
  const isMany = (completions ?? 0) > manyCompletions && isSet(backoffLimitPerIndex);
  const atMost = (value: number, most: number, at: string, why: string): FieldError[] =>
    when(value > most, invalidValue(at, value, why));
  return [
    ...when(!isSet(completions), required(`${field}.completions`, 'when completion mode is Indexed')),
    ...atMost(
      parallelism,
      maxParallelism,
      parallel,
      `must be less than or equal to ${maxParallelism} when completion mode is Indexed`,
    ),
    ...(isSet(completions)
      ? atMost(maxFailedIndexes, completions!, failed, 'must be less than or equal to completions')
      : []),
    ...atMost(
      maxFailedIndexes,
      maxFailedIndexesAllowed,
      failed,
      `must be less than or equal to ${maxFailedIndexesAllowed}`,
    ),
    ...when(
      isMany && !isSet(spec.maxFailedIndexes),
      required(failed, `must be specified when completions is above ${manyCompletions}`),
    ),
    ...(isMany ? atMost(parallelism, maxWithManyCompletions, parallel, wordsOfMany) : []),
    ...(isMany ? atMost(maxFailedIndexes, maxWithManyCompletions, failed, wordsOfMany) : []),
  ];
}

function checkNotIndexed(spec: JobSpec, field: string): FieldError[] {
  return (['backoffLimitPerIndex', 'maxFailedIndexes'] as const)
    .filter((name) => isSet(spec[name]))
    .map((name) => invalidValue(`${field}.${name}`, spec[name], 'requires indexed completion mode'));
}

function checkReplacement(
  { podReplacementPolicy: policy, podFailurePolicy }: JobSpec,
  field: string,
): readonly FieldError[] {
  return checkOptionalOneOf(policy, field, podFailurePolicy ? ['Failed'] : ['Failed', 'TerminatingOrFailed']);
}

function checkRestarts({ template, podFailurePolicy }: JobSpec, field: string): FieldError[] {
  const policy = template?.spec?.restartPolicy ?? '';
  if (policy === 'Always' || policy === '') return [required(field, 'valid values: "OnFailure", "Never"')];
  if (policy !== 'OnFailure' && policy !== 'Never')
    return [notSupported(field, policy, ['OnFailure', 'Never'])];
  if (!podFailurePolicy || policy === 'Never') return [];
  return [invalidValue(field, policy, 'only "Never" is supported when podFailurePolicy is specified')];
}

/**
 * Checks `successPolicy`, whose rules let an indexed job succeed before all its indexes have succeeded.
 * (pkg/apis/batch/validation/validation.go)
 */
function checkSuccessPolicy(policy: SuccessPolicy, spec: JobSpec, field: string): FieldError[] {
  if (spec.completionMode !== 'Indexed')
    return [invalidValue(field, policy, 'requires indexed completion mode')];
  const rules = policy.rules ?? [];
  const none = 'at least one rules must be specified when the successPolicy is specified';
  return [
    ...when(rules.length === 0, required(`${field}.rules`, none)),
    ...when(rules.length > maxRules, tooMany(`${field}.rules`, rules.length, maxRules)),
    ...inList(rules, `${field}.rules`, (rule, at) => checkRule(rule, spec.completions ?? 0, at)),
  ];
}

function checkRule(rule: SuccessPolicyRule, completions: number, field: string): FieldError[] {
  const { succeededIndexes: indexes, succeededCount: count } = rule;
  const hasIndexes = indexes !== undefined && indexes !== null;
  const hasCount = count !== undefined && count !== null;
  const counted = hasIndexes ? countIndexes(indexes, completions) : 0;
  const [ofIndexes, ofCount] = [`${field}.succeededIndexes`, `${field}.succeededCount`];
  const none = 'at least one of succeededCount or succeededIndexes must be specified';
  const total = typeof counted === 'string' ? 0 : counted;
  const atMost = (most: number, what: string): FieldError[] =>
    when(
      hasCount && count > most,
      invalidValue(ofCount, count, `must be less than or equal to ${most} (the number of ${what})`),
    );
  return [
    ...when(!hasIndexes && !hasCount, required(field, none)),
    ...when(hasIndexes && indexes.length > maxIndexesLength, tooLong(ofIndexes, maxIndexesLength)),
    ...when(
      typeof counted === 'string',
      invalidValue(ofIndexes, indexes, `error parsing succeededIndexes: ${counted}`),
    ),
    ...checkNotNegative(count, ofCount),
    ...atMost(completions, 'specified completions'),
    ...(hasIndexes ? atMost(total, 'indexes in the specified succeededIndexes field') : []),
  ];
}

/** Warnings for jobs. (pkg/api/job/warnings.go) */
export function warnOfJobSpec(spec: JobSpec, field: string): string[] {
  const isLarge =
    (spec.completions ?? 0) > manyCompletions && (spec.parallelism ?? 0) > maxWithManyCompletions;
  const words =
    'In Indexed Jobs with a number of completions higher than 10^5 and a parallelism higher than 10^4, Kubernetes might not be able to track completedIndexes when a big number of indexes fail';
  return spec.completionMode === 'Indexed' && isLarge ? [`${field}: ${words}`] : [];
}
