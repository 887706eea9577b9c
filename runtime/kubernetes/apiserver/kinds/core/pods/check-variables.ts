/**
 * Checks the environment variables of containers, and the sources of their values. (pkg/apis/core/validation)
 * Pure.
 */
import { dnsLabel, dnsSubdomain } from '../../../../api/objects/name-rules.ts';
import type {
  ConfigMapKeySelector,
  EnvFromSource,
  EnvVar,
  FileKeySelector,
} from '../../../../api/schemas/generated/types/api-core-v1.ts';
import type { FieldError } from '../../../../api/status.ts';
import { invalidValue, notFoundValue } from '../../field-errors.ts';
import {
  checkFilled,
  checkFilledName,
  checkName,
  checkOptionalName,
  inList,
  when,
} from '../../meta/field-checks.ts';
import { configKey, variableName } from '../../meta/names.ts';
import { hasBacksteps } from '../volumes/paths.ts';
import type { Volumes } from './check-mounts.ts';
import { checkFieldSelector, checkResourceSelector, fieldsOfVariables } from './downward-api.ts';

export function checkVariables(
  variables: readonly EnvVar[] | undefined,
  volumes: Volumes,
  field: string,
): readonly FieldError[] {
  return inList(variables, field, (variable, at) => [
    ...checkFilledName(variableName, variable.name, `${at}.name`),
    ...checkValueFrom(variable, `${at}.valueFrom`),
    ...checkFileKey(variable.valueFrom?.fileKeyRef, volumes, `${at}.valueFrom.fileKeyRef`),
  ]);
}

export function checkVariableSources(
  sources: readonly EnvFromSource[] | undefined,
  field: string,
): readonly FieldError[] {
  return inList(sources, field, ({ prefix, configMapRef, secretRef }, at) => [
    ...checkOptionalName(variableName, prefix, `${at}.prefix`),
    ...(configMapRef === undefined
      ? []
      : checkFilledName(dnsSubdomain, configMapRef.name, `${at}.configMapRef.name`)),
    ...(secretRef === undefined ? [] : checkFilledName(dnsSubdomain, secretRef.name, `${at}.secretRef.name`)),
    // If an entry has no source, or two sources, the error names the list without the index of the entry, as
    // in kube-apiserver.
    ...checkCount(
      [configMapRef, secretRef].filter((source) => source !== undefined).length,
      '`configMapRef` or `secretRef`',
      field,
    ),
  ]);
}

function checkValueFrom({ value = '', valueFrom }: EnvVar, field: string): readonly FieldError[] {
  if (valueFrom === undefined) return [];
  const { fieldRef, resourceFieldRef, configMapKeyRef, secretKeyRef } = valueFrom;
  const sources = [fieldRef, resourceFieldRef, configMapKeyRef, secretKeyRef, valueFrom.fileKeyRef];
  const count = sources.filter((source) => source !== undefined).length;
  const words = '`fieldRef`, `resourceFieldRef`, `configMapKeyRef`, `secretKeyRef` or `fileKeyRef`';
  const isDouble = count > 0 && value !== '';
  return [
    ...(fieldRef === undefined ? [] : checkFieldSelector(fieldRef, fieldsOfVariables, `${field}.fieldRef`)),
    ...(resourceFieldRef === undefined
      ? []
      : checkResourceSelector(resourceFieldRef, `${field}.resourceFieldRef`, false)),
    ...checkKey(configMapKeyRef, `${field}.configMapKeyRef`),
    ...checkKey(secretKeyRef, `${field}.secretKeyRef`),
    ...(isDouble
      ? [invalidValue(field, '', 'may not be specified when `value` is not empty')]
      : checkCount(count, words, field)),
  ];
}

function checkKey(selector: ConfigMapKeySelector | undefined, field: string): readonly FieldError[] {
  if (selector === undefined) return [];
  return [
    ...checkName(dnsSubdomain, selector.name, `${field}.name`),
    ...checkFilledName(configKey, selector.key, `${field}.key`),
  ];
}

function checkFileKey(
  selector: FileKeySelector | undefined,
  volumes: Volumes,
  field: string,
): readonly FieldError[] {
  if (selector === undefined) return [];
  const { key, volumeName, path } = selector;
  const [volume, at] = [volumes.get(volumeName), `${field}.volumeName`];
  return [
    ...checkFilledName(variableName, key, `${field}.key`),
    ...checkFilledName(dnsLabel, volumeName, at),
    ...checkFilled(path, `${field}.path`),
    ...when(hasBacksteps(path), invalidValue(`${field}.path`, path, "must not contain '..'")),
    ...(volume === undefined
      ? [notFoundValue(at, volumeName)]
      : when(!volume.emptyDir, invalidValue(at, volumeName, 'referenced volume must be of type emptyDir'))),
  ];
}

function checkCount(count: number, words: string, field: string): readonly FieldError[] {
  if (count === 1) return [];
  if (count === 0) return [invalidValue(field, '', `must specify one of: ${words}`)];
  return [invalidValue(field, '', 'may not have more than one field specified at a time')];
}
