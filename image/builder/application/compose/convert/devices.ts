/** Turns the `devices` of a service into devices with names. Pure. */
import { posix } from 'node:path';
import {
  deviceObject,
  deviceResourcePrefix,
  devicesSchema,
} from '../../../../../runtime/config/devices-schema.ts';
import { shortHash } from '../../../../../runtime/kubernetes/api/compose-names.ts';
import type { Conversion } from './conversion.ts';
import type { Member } from './pod-groups.ts';
import { replicasOf } from './pod-groups.ts';

type Device = NonNullable<Member['service']['devices']>[number];

const isReadOnly = ({ permissions }: Device) => typeof permissions === 'string' && !permissions.includes('w');
const identityOf = (device: Device) => `${device.source} ${device.target} ${isReadOnly(device)}`;

/** Returns the container's limits. */
export function addDevices(conversion: Conversion, { at, service }: Member): Record<string, number> {
  const { namespace } = conversion.site;
  const limits: Record<string, number> = {};
  for (const [index, device] of (service.devices ?? []).entries()) {
    const { source, target } = device;
    const place = [...at, 'devices', index];
    const hint = posix
      .basename(source)
      .toLowerCase()
      .replace(/[^a-z0-9]/g, '')
      .slice(-24);
    // Without the service's name, so that a renamed service cannot open a line beside its predecessor.
    const name = `compose-${hint}-${shortHash(`${namespace} ${identityOf(device)}`)}`;
    const users = Object.entries(conversion.project.services).filter(([, { devices = [] }]) =>
      devices.some((one) => identityOf(one) === identityOf(device)),
    );
    const shares = users.reduce((sum, [, one]) => sum + replicasOf(one), 0);
    const definition = {
      path: source,
      as: source === target ? undefined : target,
      namespaces: [namespace],
      shares: shares > 1 ? shares : undefined,
      readOnly: isReadOnly(device) || undefined,
    };
    if (!devicesSchema.safeParse({ [name]: definition }).success)
      conversion.refuse(place, 'write two paths below /dev, such as /dev/serial/by-id/usb-…:/dev/ttyUSB0.');
    else if (/^\/dev\/(disk\/|mapper\/|(sd|vd)[a-z]|(sr|loop|mmcblk)\d|nvme\d+n)/.test(source))
      conversion.refuse(
        place,
        'a disk cannot be passed on alone. Use a volume, or set "privileged: true" instead.',
      );
    const { apiVersion, kind, metadata, data } = deviceObject(name, definition);
    if (!conversion.has(kind, metadata.name)) conversion.add(place, apiVersion, kind, metadata, { data });
    limits[deviceResourcePrefix + name] = 1;
  }
  return limits;
}
