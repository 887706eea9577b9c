/**
 * Checks the fields `volumeMounts` and `volumeDevices` of containers, which say where a container finds the
 * volumes of its pod. (pkg/apis/core/validation) Pure.
 */
import type {
  Container,
  VolumeMount,
  VolumeSource,
} from '../../../../api/schemas/generated/types/api-core-v1.ts';
import type { FieldError } from '../../../../api/status.ts';
import { forbiddenField, invalidValue, notFoundValue, notSupported } from '../../field-errors.ts';
import { checkFilled, checkOneOf, inList, repeatTest, when } from '../../meta/field-checks.ts';
import { checkDescendingPath, hasBacksteps } from '../volumes/paths.ts';

/** The valid volumes of the pod, by name. */
export type Volumes = ReadonlyMap<string, VolumeSource>;

export function checkMounts(container: Container, volumes: Volumes, field: string): readonly FieldError[] {
  const repeats = repeatTest();
  const devices = podPathsOf(container.volumeDevices, ({ devicePath }) => devicePath);
  return inList(container.volumeMounts, field, (mount, at) => [
    ...checkFilled(mount.name, `${at}.name`),
    ...when(!volumes.has(mount.name), notFoundValue(`${at}.name`, mount.name)),
    ...checkFilled(mount.mountPath, `${at}.mountPath`),
    ...when(repeats(mount.mountPath), invalidValue(`${at}.mountPath`, mount.mountPath, 'must be unique')),
    ...checkNotListed(mount, 'mountPath', devices, at),
    // In most errors of the next three checks, kube-apiserver omits the index of the mount.
    ...checkSubPaths(mount, at, field),
    ...checkPropagation(mount, container, `${field}.mountPropagation`),
    ...checkRecursiveReadOnly(mount, `${field}.recursiveReadOnly`),
  ]);
}

export function checkDevices(container: Container, volumes: Volumes, field: string): readonly FieldError[] {
  const [repeatsPath, repeatsName] = [repeatTest(), repeatTest()];
  const mounts = podPathsOf(container.volumeMounts, ({ mountPath }) => mountPath);
  return inList(container.volumeDevices, field, (device, at) => {
    const { name, devicePath } = device;
    const source = volumes.get(name);
    const isClaim = source?.persistentVolumeClaim !== undefined || source?.ephemeral !== undefined;
    const hasName = name !== '' && repeatsName(name);
    const hasPath = !hasBacksteps(devicePath) && repeatsPath(devicePath);
    const only = 'can only use volume source type of PersistentVolumeClaim or Ephemeral for block mode';
    return [
      ...checkFilled(name, `${at}.name`),
      ...when(hasName, invalidValue(`${at}.name`, name, 'must be unique')),
      ...when(source !== undefined && !isClaim, invalidValue(`${at}.name`, name, only)),
      ...when(source === undefined, notFoundValue(`${at}.name`, name)),
      ...checkFilled(devicePath, `${at}.devicePath`),
      ...when(hasPath, invalidValue(`${at}.devicePath`, devicePath, 'must be unique')),
      ...when(
        hasBacksteps(devicePath),
        invalidValue(`${at}.devicePath`, devicePath, "can not contain backsteps ('..')"),
      ),
      ...checkNotListed(device, 'devicePath', mounts, at),
    ];
  });
}

interface MountTargets {
  readonly names: ReadonlySet<string>;
  readonly paths: ReadonlySet<string>;
}

function podPathsOf<T extends { readonly name: string }>(
  items: readonly T[] | undefined,
  pathOf: (item: T) => string,
): MountTargets {
  return {
    names: new Set((items ?? []).map(({ name }) => name)),
    paths: new Set((items ?? []).map(pathOf)),
  };
}

/** Checks that a mount shares neither its name nor its path with a device, or the other way round. */
function checkNotListed<Key extends 'mountPath' | 'devicePath'>(
  item: Readonly<Record<'name' | Key, string>>,
  key: Key,
  others: MountTargets,
  field: string,
): readonly FieldError[] {
  const { name, [key]: path } = item;
  const list = key === 'mountPath' ? 'volumeDevices' : 'volumeMounts';
  return [
    ...when(others.names.has(name), invalidValue(`${field}.name`, name, `must not already exist in ${list}`)),
    ...when(
      others.paths.has(path),
      invalidValue(`${field}.${key}`, path, `must not already exist as a path in ${list}`),
    ),
  ];
}

function checkSubPaths(mount: VolumeMount, at: string, field: string): readonly FieldError[] {
  const { subPath = '', subPathExpr = '' } = mount;
  return [
    ...(subPath === '' ? [] : checkDescendingPath(subPath, `${field}.subPath`)),
    ...when(
      subPath !== '' && subPathExpr !== '',
      invalidValue(`${at}.subPathExpr`, subPathExpr, 'subPathExpr and subPath are mutually exclusive'),
    ),
    ...(subPathExpr === '' ? [] : checkDescendingPath(subPathExpr, `${field}.subPathExpr`)),
  ];
}

function checkPropagation(
  { mountPropagation }: VolumeMount,
  { securityContext }: Container,
  field: string,
): readonly FieldError[] {
  if (mountPropagation === undefined) return [];
  const isUnprivileged = mountPropagation === 'Bidirectional' && securityContext?.privileged !== true;
  const why = 'Bidirectional mount propagation is available only to privileged containers';
  return [
    ...checkOneOf(mountPropagation, field, ['Bidirectional', 'HostToContainer', 'None']),
    ...when(isUnprivileged, forbiddenField(field, why)),
  ];
}

function checkRecursiveReadOnly(mount: VolumeMount, field: string): readonly FieldError[] {
  const { recursiveReadOnly, readOnly, mountPropagation = 'None' } = mount;
  switch (recursiveReadOnly) {
    case undefined:
    case 'Disabled':
      return [];
    case 'Enabled':
    case 'IfPossible':
      return [
        ...when(readOnly !== true, forbiddenField(field, 'may only be specified when readOnly is true')),
        ...when(
          mountPropagation !== 'None',
          forbiddenField(field, 'may only be specified when mountPropagation is None or not specified'),
        ),
      ];
    default:
      return [notSupported(field, recursiveReadOnly, ['Disabled', 'Enabled', 'IfPossible'])];
  }
}
