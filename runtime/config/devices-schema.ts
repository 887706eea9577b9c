/**
 * Devices with names (docs/devices.md). Each is a ConfigMap among the application's objects, so that it
 * reaches all machines together with the pods that need it. Pure.
 */
import * as z from 'zod';

export const deviceLabel = 'trivet/device';
export const deviceNamespace = 'kube-system';
export const deviceObjectPrefix = 'trivet-device-';
/** A container asks for a device with this resource, followed by the name. */
export const deviceResourcePrefix = 'devices.trivet/';

const label = z
  .string()
  .regex(
    /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/,
    'must be 1 to 63 lower-case letters, digits or hyphens, and start and end with a letter or digit',
  );
const devicePath = z
  .string()
  .max(255)
  .regex(
    /^\/dev(\/(?!\.\.?(\/|$))[^\s/]+)+\/?$/,
    'must be a path below /dev, such as /dev/ttyAMA0 or /dev/dri',
  );

const usbId = z
  .string()
  .regex(/^[0-9a-f]{4}:[0-9a-f]{4}$/i, 'must be VENDOR:PRODUCT, such as "10c4:ea60": see trivet devices');

const deviceFields = z.strictObject({
  usb: z
    .union(
      [usbId, z.array(usbId).min(1).max(32)],
      'must be VENDOR:PRODUCT in quotes, such as "10c4:ea60", or a list of these',
    )
    .optional()
    .describe('The USB id, as `trivet devices` shows it. With a list, a device may have any of them.'),
  serial: z
    .string('must be in quotes, because YAML would drop its leading zeros')
    .min(1)
    .max(255)
    .optional()
    .describe('The serial number of a USB device.'),
  path: z
    .union([devicePath, z.array(devicePath).min(1).max(32)])
    .optional()
    .describe(
      'Instead of `usb` and `serial`: a character device, a link to one, a folder, or a pattern with `*`. With a list, the machine must have them all.',
    ),
  as: devicePath
    .optional()
    .describe('Its path in the container. Default: `/dev/NAME` for `usb` and `serial`, otherwise `path`.'),
  namespaces: z
    .array(label)
    .min(1)
    .max(100)
    .optional()
    .describe('The namespaces whose pods may use it. Default: `default`.'),
  shares: z.int().min(1).max(250).optional().describe('How many containers may use it at once. Default: 1.'),
  readOnly: z.boolean().optional().describe('Whether containers can only read it.'),
});

const deviceSchema = deviceFields
  .refine(
    ({ usb, serial, path }) => (path === undefined) !== (usb === undefined && serial === undefined),
    'needs either "path", or one of "usb" and "serial": see trivet devices',
  )
  .refine(
    ({ as, path = '' }) => as === undefined || ([path].flat().length === 1 && !`${path}`.includes('*')),
    {
      path: ['as'],
      message: 'works only with one path, and without a pattern: remove it',
    },
  );

export const devicesSchema = z.record(label, deviceSchema);
export type DeviceDefinition = z.infer<typeof deviceSchema>;

export function deviceObject(name: string, device: DeviceDefinition) {
  const entries = Object.entries(device).filter(([, value]) => value !== undefined);
  return {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: {
      name: deviceObjectPrefix + name,
      namespace: deviceNamespace,
      labels: { [deviceLabel]: 'true' },
    },
    data: Object.fromEntries(entries.map(([key, value]) => [key, [value].flat().join(' ')])),
  };
}

export type ReadDevice = { readonly name: string } & (
  | { readonly definition: DeviceDefinition; readonly fault: null }
  | { readonly definition: null; readonly fault: string }
);

/** Reads a ConfigMap with `deviceLabel`. An unknown key is a fault, because it may limit the access. */
export function readDeviceObject(object: {
  readonly metadata: { readonly name?: string | undefined };
  readonly data?: unknown;
}): ReadDevice {
  const title = object.metadata.name ?? '';
  const name = title.replace(deviceObjectPrefix, '');
  if (title !== deviceObjectPrefix + name || !label.safeParse(name).success)
    return { name, definition: null, fault: `its name must be ${deviceObjectPrefix}NAME, without a dot` };
  const fields = Object.entries(object.data ?? {}).map(([key, text]) => [key, readValue(key, String(text))]);
  const { data, error } = deviceSchema.safeParse(Object.fromEntries(fields));
  if (data !== undefined) return { name, definition: data, fault: null };
  const { path, message } = error.issues[0]!;
  return { name, definition: null, fault: [...path.slice(0, 1), message].join(': ') };
}

function readValue(key: string, text: string): unknown {
  if (key === 'path') return text.trim().split(/\s+/);
  if (key === 'usb' && /\S\s+\S/.test(text)) return text.trim().split(/\s+/);
  if (key === 'namespaces') return text.trim().split(/[\s,]+/);
  if (key === 'shares') return Number(text);
  return key === 'readOnly' && /^(true|false)$/.test(text) ? text === 'true' : text;
}

/** Returns a clause with the remedy; null if pods of the namespace may use the device. */
export function explainForbidden(name: string, device: DeviceDefinition, namespace: string): string | null {
  return (device.namespaces ?? ['default']).includes(namespace)
    ? null
    : `the namespace ${namespace} may not use the device ${name}: add it to the device's "namespaces"`;
}
