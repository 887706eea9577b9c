/** Finds the devices of this machine that match a definition, and describes them for containerd. */
import { hash } from 'node:crypto';
import type { DeviceDefinition } from '../../../../config/devices-schema.ts';
import type { DeviceFile, MachineDevices } from './machine-devices.ts';

/** One USB device, or all files of `path` together. */
export interface Unit {
  /** Changes whenever a container needs other device files. */
  readonly id: string;
  /** With their paths in the container. */
  readonly files: readonly DeviceFile[];
  readonly permissions: 'r' | 'rw';
}

export const cdiKind = 'trivet.local/device';

export function findUnits(
  name: string,
  definition: DeviceDefinition,
  machine: MachineDevices,
): readonly Unit[] {
  const permissions = definition.readOnly ? 'r' : 'rw';
  const sets = definition.path === undefined ? byUsb(name, definition, machine) : byPath(definition, machine);
  return sets.map((all) => {
    const files = [...new Map(all.map((file) => [file.path, file])).values()];
    const digest = hash('sha256', JSON.stringify([files, permissions]));
    return { id: `device-${name}-${digest.slice(0, 12)}`, files, permissions };
  });
}

function byUsb(
  name: string,
  { usb, serial, as = `/dev/${name}` }: DeviceDefinition,
  machine: MachineDevices,
) {
  const hasId = (id: string) => [usb ?? id].flat().some((one) => one.toLowerCase() === id);
  return machine
    .usb()
    .filter((one) => hasId(one.usb) && one.serial === (serial ?? one.serial))
    .map((one) => one.files())
    .flatMap((files) => (files[0] === undefined ? [] : [[...files, { ...files[0], path: as }]]));
}

function byPath({ path = [], as }: DeviceDefinition, machine: MachineDevices) {
  const found = [path].flat().map((pattern) => {
    const moved = (file: DeviceFile) =>
      as!.replace(/\/$/, '') + file.path.slice(pattern.replace(/\/$/, '').length);
    return machine.at(pattern).map((file) => (as === undefined ? file : { ...file, path: moved(file) }));
  });
  return found.every((files) => files.length > 0) ? [found.flat()] : [];
}

/**
 * Returns a file of the Container Device Interface. Unlike CRI, it can set the mode of a container's own
 * device file. So every user of that container can open it, and the machine's file stays as it is.
 */
export function cdiSpecOf(units: readonly Unit[]): string {
  const devices = units.map(({ id, files, permissions }) => {
    const fileMode = permissions === 'r' ? 0o444 : 0o666;
    const deviceNodes = files.map(({ path, major, minor }) => ({
      path,
      type: 'c',
      major,
      minor,
      fileMode,
      permissions,
    }));
    return { name: id, containerEdits: { deviceNodes } };
  });
  return JSON.stringify({ cdiVersion: '0.5.0', kind: cdiKind, devices });
}
