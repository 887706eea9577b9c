/**
 * The schema of `machine.yaml`, a file on the boot partition with the settings of one machine: host name,
 * network, time servers, node and sysctls as in a recipe, and a proxy.
 */

import * as z from 'zod';
import { nodeSettingsSchema } from '../node-schema.ts';
import { networkConflicts } from './network-conflicts.ts';
import { networkSchema, setUpSchema, timeSchema } from './network-schema.ts';
import { proxySchema } from './proxy.ts';
import { sysctlsSchema } from './sysctls.ts';

/** The name of the file on the boot partition, beside `trivet.yaml`. */
export const machineFileName = 'machine.yaml';

/**
 * The pattern of the host names, such as `edge-{id}`: {id} stands for eight digits that differ between
 * machines.
 */
export const hostNamePattern = z
  .string()
  .regex(
    /^(?=.{1,56}$)([a-z0-9]|\{id\})([a-z0-9-]|\{id\})*$/,
    'must be lower-case letters, digits and hyphens, start with a letter or digit, and have at most 56 characters; {id} stands for the machine’s own digits, such as edge-{id}',
  )
  .refine(
    (text) => /^[a-z0-9-]*$/.test(text.replace('{id}', '')),
    'may contain {id} once, and no other braces',
  );

/** Every setting that is left out stays as in the image. */
export const machineSchema = z
  .strictObject({
    hostname: hostNamePattern
      .optional()
      .describe('The host name. It is also the name of the node, unless `node.name` is set.'),
    network: networkSchema
      .prefault({})
      .describe('The network. Links that are not listed here keep the settings of the image.'),
    setUp: setUpSchema.optional().describe('The set-up page. A machine without this section has none.'),
    time: timeSchema.prefault({}).describe('The clock.'),
    proxy: proxySchema.optional().describe('The HTTP proxy for servers outside of the site.'),
    node: nodeSettingsSchema.optional().describe('Labels, taints and limits of the node.'),
    kernel: z.strictObject({ sysctls: sysctlsSchema }).optional().describe('The Linux kernel.'),
  })
  .superRefine(({ network }, context) => {
    for (const { path, message } of networkConflicts(network))
      context.addIssue({ code: 'custom', path: [...path], message });
  });

export type MachineSettings = z.infer<typeof machineSchema>;
