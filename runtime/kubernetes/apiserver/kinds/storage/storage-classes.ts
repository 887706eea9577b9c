/**
 * Storage classes, and classes of volume attributes. (pkg/apis/storage, pkg/registry/storage/storageclass)
 * Pure.
 */

import { bytesOfEntries } from '../../../api/objects/metadata-rules.ts';
import { labelKey } from '../../../api/objects/name-rules.ts';
import type { TopologySelectorTerm } from '../../../api/schemas/generated/types/api-core-v1.ts';
import type {
  StorageClass,
  VolumeAttributesClass,
} from '../../../api/schemas/generated/types/api-storage-v1.ts';
import type { FieldError } from '../../../api/status.ts';
import { oldNodeLabels } from '../core/node-selector.ts';
import { duplicate, forbiddenField, invalidValue, required, tooLong } from '../field-errors.ts';
import { kindStrategy } from '../kind.ts';
import {
  checkFilledName,
  checkName,
  checkOptionalOneOf,
  checkUnchanged,
  checkUnique,
  inList,
  isSame,
  repeatTest,
  when,
} from '../meta/field-checks.ts';

const maxParameters = 512;
const maxParameterBytes = 256 * 1024;
const reclaimPolicies = ['Delete', 'Retain'];
const bindingModes = ['Immediate', 'WaitForFirstConsumer'];

export const storageClasses = kindStrategy<StorageClass>({
  setDefaults: (object) => ({
    ...object,
    reclaimPolicy: object.reclaimPolicy ?? 'Delete',
    volumeBindingMode: object.volumeBindingMode ?? 'Immediate',
  }),
  check: ({ provisioner = '', parameters, reclaimPolicy, volumeBindingMode, allowedTopologies }) => [
    ...checkFilledName(provisionerName, provisioner, 'provisioner'),
    ...checkParameters(parameters ?? {}),
    ...(reclaimPolicy === '' ? [] : checkOptionalOneOf(reclaimPolicy, 'reclaimPolicy', reclaimPolicies)),
    ...checkOptionalOneOf(volumeBindingMode, 'volumeBindingMode', bindingModes),
    ...checkTopologies(allowedTopologies ?? []),
  ],
  checkUpdate: (next, old) => [
    ...checkKept(isSame(next.parameters ?? {}, old.parameters ?? {}), 'parameters'),
    ...checkKept(next.provisioner === old.provisioner, 'provisioner'),
    ...checkKept(isSame(next.reclaimPolicy, old.reclaimPolicy), 'reclaimPolicy'),
    ...checkUnchanged(next.volumeBindingMode, old.volumeBindingMode, 'volumeBindingMode'),
  ],
  warn: ({ allowedTopologies }) => (allowedTopologies ?? []).flatMap(warnOfTerm),
});

export const volumeAttributesClasses = kindStrategy<VolumeAttributesClass>({
  check: ({ driverName, parameters }) => [
    ...checkFilledName(provisionerName, driverName, 'driverName'),
    ...(parameters
      ? checkParameters(parameters)
      : [required('parameters', 'must contain at least one key/value pair')]),
  ],
  checkUpdate: (next, old) => [
    ...checkKept(next.driverName === old.driverName, 'driverName'),
    ...checkKept(isSame(next.parameters, old.parameters), 'parameters'),
  ],
});

function provisionerName(name: string): readonly string[] {
  return labelKey(name.toLowerCase());
}

function warnOfTerm({ matchLabelExpressions }: TopologySelectorTerm, term: number): readonly string[] {
  return (matchLabelExpressions ?? []).flatMap(({ key }, index) =>
    Object.hasOwn(oldNodeLabels, key)
      ? [`allowedTopologies[${term}].matchLabelExpressions[${index}].key: ${key} is ${oldNodeLabels[key]}`]
      : [],
  );
}

function checkKept(isKept: boolean, field: string): readonly FieldError[] {
  return when(!isKept, forbiddenField(field, `updates to ${field} are forbidden.`));
}

function checkParameters(parameters: Readonly<Record<string, string>>): readonly FieldError[] {
  if (Object.keys(parameters).length > maxParameters) return [tooLong('parameters', maxParameters)];
  return [
    ...when(Object.hasOwn(parameters, ''), invalidValue('parameters', '', 'field can not be empty.')),
    ...when(bytesOfEntries(parameters) > maxParameterBytes, tooLong('parameters', maxParameterBytes)),
  ];
}

function checkTopologies(terms: readonly TopologySelectorTerm[]): FieldError[] {
  const field = 'allowedTopologies';
  const repeats = repeatTest();
  return inList(terms, field, (term, at) => [
    ...checkTerm(term, `${at}.matchLabelExpressions`),
    ...when(repeats(meaningOf(term)), duplicate(`${at}.matchLabelExpressions`, '')),
  ]);
}

/** Returns the same text for terms that differ only in the order of their expressions or values. */
function meaningOf({ matchLabelExpressions }: TopologySelectorTerm): string {
  return JSON.stringify(
    (matchLabelExpressions ?? []).map(({ key, values }) => [key, (values ?? []).toSorted()]).sort(),
  );
}

function checkTerm({ matchLabelExpressions }: TopologySelectorTerm, field: string): FieldError[] {
  const checked = inList(matchLabelExpressions, field, ({ key, values }, at) => [
    ...when((values ?? []).length === 0, required(`${at}.values`)),
    ...checkUnique(values, `${at}.values`, (value) => value),
    ...checkName(labelKey, key, `${at}.key`),
  ]);
  return [...checked, ...checkUnique(matchLabelExpressions, field, ({ key }) => key ?? '', '.key')];
}
