/**
 * Checks volumes whose files contain secrets, config maps, fields of the pod, or service account tokens.
 * (pkg/apis/core/validation) Pure.
 */
import type {
  ConfigMapVolumeSource,
  DownwardAPIVolumeFile,
  DownwardAPIVolumeSource,
  KeyToPath,
  ProjectedVolumeSource,
  SecretVolumeSource,
  ServiceAccountTokenProjection,
  VolumeProjection,
} from '../../../../api/schemas/generated/types/api-core-v1.ts';
import type { FieldError } from '../../../../api/status.ts';
import { forbiddenField, invalidValue, required } from '../../field-errors.ts';
import {
  checkFileMode,
  checkFilled,
  checkTokenSeconds,
  inList,
  repeatTest,
  when,
} from '../../meta/field-checks.ts';
import { checkLocalPath } from '../volumes/paths.ts';
import { checkFieldSelector, checkResourceSelector, fieldsOfFiles } from './downward-api.ts';

export function checkSecret(source: SecretVolumeSource, field: string): readonly FieldError[] {
  return [
    ...checkFilled(source.secretName, `${field}.secretName`),
    ...checkFileMode(source.defaultMode, `${field}.defaultMode`),
    ...inList(source.items, `${field}.items`, checkItem),
  ];
}

export function checkConfigMap(source: ConfigMapVolumeSource, field: string): readonly FieldError[] {
  return [
    ...checkFilled(source.name, `${field}.name`),
    ...checkFileMode(source.defaultMode, `${field}.defaultMode`),
    ...inList(source.items, `${field}.items`, checkItem),
  ];
}

export function checkDownwardApi(source: DownwardAPIVolumeSource, field: string): readonly FieldError[] {
  return [
    ...checkFileMode(source.defaultMode, `${field}.defaultMode`),
    ...(source.items ?? []).flatMap((file) => checkFile(file, field)),
  ];
}

export function checkProjected(volume: ProjectedVolumeSource, field: string): readonly FieldError[] {
  const repeats = repeatTest();
  /**
   * Checks that no earlier file of the volume has the same path.
   * @param shown the value that kube-apiserver shows in the error
   */
  const checkFree = (path: string, shown: string): readonly FieldError[] =>
    when(path !== '' && repeats(path), invalidValue(field, shown, 'conflicting duplicate paths'));
  return [
    ...checkFileMode(volume.defaultMode, `${field}.defaultMode`),
    ...inList(volume.sources, `${field}.sources`, (source, at) =>
      checkProjection(source, field, at, checkFree),
    ),
  ];
}

function checkProjection(
  source: VolumeProjection,
  field: string,
  at: string,
  checkFree: (path: string, shown: string) => readonly FieldError[],
): readonly FieldError[] {
  const { secret, configMap, downwardAPI, serviceAccountToken: token } = source;
  const named = Object.entries({ secret, configMap }).flatMap(([kind, object]) => {
    if (object === undefined) return [];
    const items = inList(object.items, `${at}.${kind}.items`, (item, place) => [
      ...checkItem(item, place),
      ...checkFree(item.path, object.name ?? ''),
    ]);
    return [...checkFilled(object.name, `${at}.${kind}.name`), ...items];
  });
  const files = (downwardAPI?.items ?? []).flatMap((file) => [
    ...checkFile(file, `${at}.downwardAPI`),
    ...checkFree(file.path, file.path),
  ]);
  const count = Object.values(source).filter((part) => part !== undefined).length;
  return [
    ...named,
    ...files,
    ...(token === undefined ? [] : checkToken(token, field, `${at}.serviceAccountToken`)),
    ...when(count > 1, forbiddenField(at, 'may not specify more than 1 volume type per source')),
  ];
}

/**
 * @param field the volume's field. The kube-apiserver reports errors in the token's path under this field.
 */
function checkToken(token: ServiceAccountTokenProjection, field: string, at: string): readonly FieldError[] {
  const { expirationSeconds: seconds = 0, path } = token;
  return [
    ...checkTokenSeconds(seconds, `${at}.expirationSeconds`),
    ...(path === '' ? [required(`${field}.path`)] : checkLocalPath(path, `${field}.path`)),
  ];
}

function checkItem({ key, path, mode }: KeyToPath, field: string): readonly FieldError[] {
  return [
    ...checkFilled(key, `${field}.key`),
    ...checkFilled(path, `${field}.path`),
    ...checkLocalPath(path, `${field}.path`),
    ...checkFileMode(mode, `${field}.mode`),
  ];
}

function checkFile(file: DownwardAPIVolumeFile, field: string): readonly FieldError[] {
  const { path, fieldRef, resourceFieldRef, mode } = file;
  const both = 'fieldRef and resourceFieldRef can not be specified simultaneously';
  const ofSource =
    fieldRef !== undefined
      ? [
          ...checkFieldSelector(fieldRef, fieldsOfFiles, `${field}.fieldRef`),
          ...when(resourceFieldRef !== undefined, invalidValue(field, 'resource', both)),
        ]
      : resourceFieldRef !== undefined
        ? checkResourceSelector(resourceFieldRef, `${field}.resourceFieldRef`, true)
        : [required(field, 'one of fieldRef and resourceFieldRef is required')];
  return [
    ...checkFilled(path, `${field}.path`),
    ...checkLocalPath(path, `${field}.path`),
    ...ofSource,
    ...checkFileMode(mode, `${field}.mode`),
  ];
}
