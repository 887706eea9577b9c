/** Reads the key `x-trivet` of a project and of its services. Pure. */
import * as z from 'zod';
import type { KeyPath } from '../load/model.ts';
import type { Conversion } from './conversion.ts';

const httpsForms = 'must be true, a port, a host name or both, such as shop.local:8080';

const serviceSchema = z.strictObject({
  https: z
    .union(
      [
        z.boolean(),
        z.int().min(1).max(65_535),
        z.string().regex(/^[a-z0-9]([a-z0-9.-]*[a-z0-9])?(:\d{1,5})?$/, httpsForms),
      ],
      { error: httpsForms },
    )
    .optional(),
  once: z.boolean().optional(),
  sharesVolumes: z.boolean().optional(),
  schedule: z.string().min(1).optional(),
  restartUnhealthy: z.boolean().optional(),
});

const volumeSchema = z.strictObject({
  size: z
    .string()
    .regex(/^[1-9]\d*[MGT]i?$/, 'must be a size such as 20Gi')
    .optional(),
  class: z.string().min(1).optional(),
  seed: z.boolean().optional(),
});

const projectSchema = z.strictObject({ volumes: z.record(z.string(), volumeSchema).optional() });

export type ServiceExtension = z.infer<typeof serviceSchema>;
export type VolumeExtension = z.infer<typeof volumeSchema>;

export function serviceExtension(conversion: Conversion, name: string): ServiceExtension {
  const value = conversion.project.services[name]?.['x-trivet'];
  return (
    read(
      conversion,
      ['services', name],
      serviceSchema,
      value,
      'https, once, schedule, restartUnhealthy and sharesVolumes',
    ) ?? {}
  );
}

/** Returns the settings of claims, by the name of a volume or the path of a bind mount. */
export function volumeExtensions(conversion: Conversion): ReadonlyMap<string, VolumeExtension> {
  const { project } = conversion;
  for (const [name, volume] of Object.entries(project.volumes))
    if ('x-trivet' in volume)
      conversion.refuse(
        ['volumes', name, 'x-trivet'],
        `move this to the top level: "x-trivet: { volumes: { ${name}: … } }".`,
      );
  const fields = 'volumes, and below a volume size, class and seed';
  const found = read(conversion, [], projectSchema, project['x-trivet'], fields);
  return new Map(Object.entries(found?.volumes ?? {}));
}

function read<Value>(
  conversion: Conversion,
  at: KeyPath,
  schema: z.ZodType<Value>,
  value: unknown,
  fields: string,
): Value | undefined {
  const { data, error } = schema.safeParse(value ?? {});
  for (const { path, message } of error?.issues ?? [])
    conversion.refuse([...at, 'x-trivet', ...path.map(String)], `${message}. The fields are ${fields}.`);
  return data;
}
