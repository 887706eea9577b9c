/** Priority classes. (pkg/apis/scheduling, pkg/registry/scheduling/priorityclass) Pure. */

import type { PriorityClass } from '../../../api/schemas/generated/types/api-scheduling-v1.ts';
import type { FieldError } from '../../../api/status.ts';
import { forbiddenField } from '../field-errors.ts';
import { kindStrategy } from '../kind.ts';
import { checkOptionalOneOf, checkUnchanged, when } from '../meta/field-checks.ts';
import { withDefaults } from '../meta/set-defaults.ts';
import { systemPriorityClasses } from './system-priority-classes.ts';

const maxUserValue = 1_000_000_000;
const systemPrefix = 'system-';

export const priorityClasses = kindStrategy<PriorityClass>({
  setDefaults: (object) => withDefaults(object, { preemptionPolicy: 'PreemptLowerPriority' }),
  // The generation is always 1.
  prepareCreate: (object) => ({ ...object, metadata: { ...object.metadata, generation: 1 } }),
  check: (object) => [
    ...checkValue(object),
    ...checkOptionalOneOf(object.preemptionPolicy, 'preemptionPolicy', ['PreemptLowerPriority', 'Never']),
  ],
  checkUpdate: (next, old) => [
    ...when(next.value !== old.value, forbiddenField('value', 'may not be changed in an update.')),
    ...checkUnchanged(next.preemptionPolicy, old.preemptionPolicy, 'preemptionPolicy'),
  ],
});

function checkValue(object: PriorityClass): FieldError[] {
  const { value = 0 } = object;
  if ((object.metadata?.name ?? '').startsWith(systemPrefix)) return checkSystemName(object);
  if (value <= maxUserValue) return [];
  return [forbiddenField('value', `maximum allowed value of a user defined priority is ${maxUserValue}`)];
}

function checkSystemName(object: PriorityClass): FieldError[] {
  const why = whyNotSystemClass(object);
  if (why === null) return [];
  const words = `priority class names with '${systemPrefix}' prefix are reserved for system use only. error: ${why}`;
  return [forbiddenField('metadata.name', words)];
}

function whyNotSystemClass({ metadata, value, globalDefault }: PriorityClass): string | null {
  const name = metadata?.name ?? '';
  const known = systemPriorityClasses.find(({ metadata }) => metadata?.name === name);
  if (known === undefined) return `${name} is not a known system priority class`;
  if (value !== known.value) return `value of ${name} PriorityClass must be ${known.value}`;
  return globalDefault === true ? `globalDefault of ${name} PriorityClass must be false` : null;
}
