/** Turns the `devices` of a service into devices with names, which only this service asks for. Pure. */
import { posix } from 'node:path';
import {
  deviceObject,
  deviceResourcePrefix,
  devicesSchema,
} from '../../../../../runtime/config/devices-schema.ts';
import type { Conversion } from './conversion.ts';
import { objectName, shortHash } from './names.ts';
import type { Member } from './pod-groups.ts';

/** Returns the container's limits. */
export function addDevices(conversion: Conversion, { key, at, service }: Member): Record<string, number> {
  const { namespace } = conversion.site;
  const limits: Record<string, number> = {};
  for (const [index, { source, target, permissions }] of (service.devices ?? []).entries()) {
    const place = [...at, 'devices', index];
    const hint = posix
      .basename(target)
      .toLowerCase()
      .replace(/[^a-z0-9]/g, '')
      .slice(0, 16);
    const name = `${objectName(key).slice(0, 32)}-${hint}-${shortHash(`${namespace} ${key} ${target}`)}`;
    const shares = service.deploy?.replicas ?? service.scale ?? 1;
    const definition = {
      path: source,
      as: source === target ? undefined : target,
      namespaces: [namespace],
      shares: shares > 1 ? shares : undefined,
      readOnly: typeof permissions === 'string' && !permissions.includes('w') ? true : undefined,
    };
    if (!devicesSchema.safeParse({ [name]: definition }).success)
      conversion.refuse(place, 'write two paths below /dev, such as /dev/serial/by-id/usb-…:/dev/ttyUSB0.');
    else if (/^\/dev\/(disk\/|mapper\/|(sd|vd)[a-z]|(sr|loop|mmcblk)\d|nvme\d+n)/.test(source))
      conversion.refuse(
        place,
        'a disk cannot be passed on alone. Use a volume, or set "privileged: true" instead.',
      );
    const { apiVersion, kind, metadata, data } = deviceObject(name, definition);
    conversion.add(place, apiVersion, kind, metadata, { data });
    limits[deviceResourcePrefix + name] = 1;
  }
  return limits;
}
