/** Checks the fields that say when a container restarts: after it has ended, or for a resize. Pure. */
import type { Container, PodSpec } from '../../../../api/schemas/generated/types/api-core-v1.ts';
import type { FieldError } from '../../../../api/status.ts';
import { invalidValue, required } from '../../field-errors.ts';
import {
  checkFilledOneOf,
  checkOneOf,
  checkOptionalOneOf,
  checkUnique,
  inList,
  inShortList,
  when,
} from '../../meta/field-checks.ts';

const maxRules = 20;
const maxExitCodes = 255;

export function checkRestartRules(
  { restartPolicy, restartPolicyRules: rules = [] }: Container,
  field: string,
): readonly FieldError[] {
  return [
    ...when(
      restartPolicy === undefined && rules.length > 0,
      required(`${field}.restartPolicy`, 'must specify restartPolicy when restart rules are used'),
    ),
    ...checkOptionalOneOf(restartPolicy, `${field}.restartPolicy`, ['Always', 'Never', 'OnFailure']),
    ...inShortList(rules, `${field}.restartPolicyRules`, maxRules, ({ action, exitCodes }, at) => [
      ...checkOneOf(action, `${at}.action`, ['Restart', 'RestartAllContainers']),
      ...(exitCodes === undefined
        ? [required(`${at}.exitCodes`, 'must be specified')]
        : checkOneOf(exitCodes.operator, `${at}.exitCodes.operator`, ['In', 'NotIn'])),
      ...inShortList(exitCodes?.values, `${at}.exitCodes.values`, maxExitCodes, () => []),
    ]),
  ];
}

export function checkResizePolicy(
  { resizePolicy }: Container,
  spec: PodSpec,
  field: string,
): readonly FieldError[] {
  if (resizePolicy === undefined) return [];
  return [
    ...checkUnique(resizePolicy, field, ({ resourceName }) => resourceName),
    ...resizePolicy.flatMap(({ resourceName, restartPolicy }) => [
      ...checkFilledOneOf(resourceName, field, ['cpu', 'memory']),
      ...checkFilledOneOf(restartPolicy, field, ['NotRequired', 'RestartContainer']),
      ...when(
        spec.restartPolicy === 'Never' && restartPolicy !== 'NotRequired',
        invalidValue(field, restartPolicy, "must be 'NotRequired' when pod `restartPolicy` is 'Never'"),
      ),
    ]),
  ];
}

export function checkInitRestarts(container: Container, field: string): readonly FieldError[] {
  const { restartPolicy, resizePolicy } = container;
  const why = "must not be set to 'RestartContainer' for non-sidecar initContainers";
  return [
    ...checkRestartRules(container, field),
    ...inList(restartPolicy === 'Always' ? [] : resizePolicy, `${field}.resizePolicy`, (one, at) =>
      when(
        one.restartPolicy === 'RestartContainer',
        invalidValue(`${at}.restartPolicy`, one.restartPolicy, why),
      ),
    ),
  ];
}

/** Returns a test of whether a main or init container may run again after it has ended with a code. */
export function restartTestOf(spec: PodSpec): (name: string, exitCode: number) => boolean {
  const containers = [...(spec.containers ?? []), ...(spec.initContainers ?? [])];
  const allRules = containers.flatMap(({ restartPolicyRules }) => restartPolicyRules ?? []);
  if (allRules.some(({ action }) => action === 'RestartAllContainers')) return () => true;
  const byName = new Map(containers.map((one) => [one.name, one]));
  return (name, exitCode) => {
    const { restartPolicy = spec.restartPolicy, restartPolicyRules = [] } = byName.get(name) ?? {};
    if (restartPolicy === 'Always' || (restartPolicy === 'OnFailure' && exitCode !== 0)) return true;
    return restartPolicyRules.some(
      ({ exitCodes }) => (exitCodes?.values ?? []).includes(exitCode) === (exitCodes?.operator === 'In'),
    );
  };
}
