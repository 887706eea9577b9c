/** The file that records which container has which devices, for restarts of the agent and the machine. */

import * as z from 'zod';
import { readTextIfPresent } from '../../../base/files/durable.ts';
import type { Log } from '../../../base/logging/log.ts';
import { defineRecord } from '../../../base/records/record.ts';

const texts = z.record(z.string(), z.string());
const paths = z.object({ containerPath: z.string(), hostPath: z.string() });

const assignmentSchema = z.object({
  uid: z.string(),
  container: z.string(),
  resource: z.string(),
  ids: z.array(z.string()).readonly(),
  /** The grant is valid only in this boot, because the kernel may name the devices differently next time. */
  bootId: z.string(),
  needsPreStart: z.boolean(),
  grant: z.object({
    envs: texts,
    mounts: z.array(paths.extend({ readOnly: z.boolean() })).readonly(),
    devices: z.array(paths.extend({ permissions: z.string() })).readonly(),
    annotations: texts,
    cdiDevices: z.array(z.object({ name: z.string() })).readonly(),
  }),
});

const checkpointSchema = z.object({
  /** The resources for which a plugin has ever registered. */
  resources: z.array(z.string()),
  assignments: z.array(assignmentSchema),
});

export type Assignment = z.infer<typeof assignmentSchema>;
export type Checkpoint = z.infer<typeof checkpointSchema>;

const advice = 'Two pods may get the same device: delete the pods that use devices.';

export const checkpointRecord = defineRecord({
  title: 'the devices of containers',
  place: { file: 'devices.json' },
  version: 1,
  schema: checkpointSchema,
  empty: null,
  whenDamaged: { advice },
});

export function readCheckpoint(file: string, log: Log): Checkpoint {
  try {
    const stored = checkpointRecord.decode(readTextIfPresent(file));
    if (stored !== null) return stored;
  } catch {
    log.error(`${file} is damaged. ${advice}`);
  }
  return { resources: [], assignments: [] };
}
