/** Turns a service's requests for GPUs, which means NVIDIA's, into a device with a name. Pure. */
import * as z from 'zod';
import { deviceObject, deviceResourcePrefix } from '../../../../../runtime/config/devices-schema.ts';
import { shortHash } from '../../../../../runtime/kubernetes/api/compose-names.ts';
import type { ComposeService, KeyPath } from '../load/model.ts';
import type { Conversion } from './conversion.ts';
import { type Member, replicasOf } from './pod-groups.ts';

const maxGpus = 16;
const numberRule = 'write the numbers of the GPUs, such as ["0"], because a UUID belongs to one machine';
const countRule = `write "all", or a number from 1 to ${maxGpus}`;

const requestSchema = z
  .strictObject(
    {
      driver: z
        .literal('nvidia', 'only "nvidia" is known. List other GPUs under "devices", such as /dev/dri')
        .optional(),
      count: z
        .union(
          [z.literal(['all', -1]), z.coerce.number().int().min(1, countRule).max(maxGpus, countRule)],
          countRule,
        )
        .optional(),
      device_ids: z
        .array(z.coerce.string().regex(/^\d{1,2}$/, numberRule), numberRule)
        .max(maxGpus)
        .optional(),
      capabilities: z
        .array(
          z.enum(['gpu', 'compute', 'utility', 'video'], 'pods get only gpu, compute, utility and video'),
        )
        .optional(),
    },
    'write only driver, count, device_ids and capabilities',
  )
  .refine((one) => one.count === undefined || !one.device_ids?.length, 'write either count or device_ids');

/** Returns the requests as they are written, with their places in the service. */
export function gpuRequestsOf({ gpus, deploy }: ComposeService): readonly (readonly [KeyPath, unknown])[] {
  const listed = (at: KeyPath, value: unknown) =>
    Array.isArray(value)
      ? value.map((one, index) => [[...at, index], one] as const)
      : value == null
        ? []
        : [[at, { count: value }] as const];
  const reserved = deploy?.resources?.reservations?.devices;
  return [...listed(['gpus'], gpus), ...listed(['deploy', 'resources', 'reservations', 'devices'], reserved)];
}

/** Returns the container's limits. */
export function addGpus(conversion: Conversion, { at, service }: Member): Record<string, number> {
  const requests = gpuRequestsOf(service);
  if (requests[0] === undefined) return {};
  const place = [...at, ...requests[0][0]];
  for (const [key, request] of requests)
    for (const { path, message } of requestSchema.safeParse(request).error?.issues ?? [])
      conversion.refuse([...at, ...key, ...(path as KeyPath)], `${message}.`);
  if (conversion.site.lacksNvidiaDriver)
    conversion.refuse(
      place,
      'the image has no driver for NVIDIA’s GPUs. Add to the recipe: kernel: { drivers: [nvidia-kernel-dkms] }',
    );
  const { namespace } = conversion.site;
  const files = filesOf(service);
  const users = Object.values(conversion.project.services).filter((one) => `${filesOf(one)}` === `${files}`);
  const name = `compose-gpus-${shortHash(`${namespace} ${files}`)}`;
  const { apiVersion, kind, metadata, data } = deviceObject(name, {
    path: ['/dev/nvidiactl', '/dev/nvidia-uvm', '/dev/nvidia-uvm-tools', ...files],
    namespaces: [namespace],
    shares: Math.max(
      1,
      users.reduce((sum, one) => sum + replicasOf(one), 0),
    ),
  });
  if (!conversion.has(kind, metadata.name)) conversion.add(place, apiVersion, kind, metadata, { data });
  return { [deviceResourcePrefix + name]: 1 };
}

function filesOf(service: ComposeService): readonly string[] {
  const numbers = gpuRequestsOf(service).flatMap(([, request]) => {
    const { count, device_ids: ids = [] } = requestSchema.safeParse(request).data ?? {};
    if (ids.length > 0) return ids;
    return typeof count === 'number' && count > 0 ? [...Array(count).keys()].map(String) : ['[0-9]*'];
  });
  return [...new Set(numbers.map((number) => `/dev/nvidia${number}`))].sort();
}
