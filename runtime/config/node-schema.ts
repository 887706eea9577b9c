/**
 * The fields of `node` that recipes, `machine.yaml` and `trivet.yaml` share (docs/nodes.md). They have no
 * defaults here, so that a source overrides only the fields that it names.
 */

import { isIP } from 'node:net';
import * as z from 'zod';
import { forwardingSchema, managementFromSchema } from './boundary-schema.ts';
import { disksSchema, sizeWithUnit } from './disks-schema.ts';
import { nodeSyslogSchema } from './syslog-schema.ts';
import { isTimeZone } from './updates-schema.ts';

const name = '[A-Za-z0-9]([\\w.-]{0,61}[A-Za-z0-9])?';
const domainPart = '[a-z0-9]([a-z0-9-]*[a-z0-9])?';
const keyPattern = new RegExp(`^((?=[^/]{1,253}/)${domainPart}(\\.${domainPart})*/)?${name}$`);
const keyRule = 'must be NAME or DOMAIN/NAME, such as example.com/room, with at most 63 characters in NAME';

const labelValue = z
  .string()
  .regex(
    new RegExp(`^(${name})?$`),
    'must be at most 63 letters, digits or ._- and start and end with a letter or digit',
  );

function findLabelFault(key: string): string | null {
  if (!keyPattern.test(key)) return `the key ${keyRule}`;
  if (/^(beta\.)?kubernetes\.io\/(arch|os|hostname)$/.test(key))
    return 'is set by the node itself: leave it out';
  if (key === 'trivet/witness') return 'comes from node.witness: set that field instead';
  if (key === 'topology.kubernetes.io/zone')
    return 'comes from cluster.failureDomain: set that field instead';
  if (/(^|\.)node-restriction\.kubernetes\.io\//.test(key))
    return 'is a label that no machine may give itself: set it with "kubectl label node"';
  return null;
}

const labelsSchema = z.record(z.string(), labelValue).superRefine((labels, context) => {
  for (const key of Object.keys(labels)) {
    const message = findLabelFault(key);
    if (message !== null) context.addIssue({ code: 'custom', path: [key], message });
  }
});

const taintSchema = z.strictObject({
  key: z
    .string()
    .regex(keyPattern, keyRule)
    .refine(
      (key) => !key.startsWith('node.kubernetes.io/'),
      'is managed by the cluster: use a key of your own',
    )
    .describe('The key, such as `example.com/dedicated`.'),
  value: labelValue.optional().describe('The value.'),
  effect: z
    .enum(['NoSchedule', 'PreferNoSchedule', 'NoExecute'])
    .describe('The effect on pods without a toleration.'),
});

const reservedSchema = z.strictObject({
  cpu: z
    .union([z.string(), z.number().min(0)])
    .refine(
      (value) => /^\d{1,6}(m|\.\d{1,3})?$/.test(String(value)),
      'must be a number of CPUs, such as 0.5 or 500m',
    )
    .optional()
    .describe('CPUs. Default: `100m`.'),
  memory: sizeWithUnit.optional().describe('Memory. Default: `200Mi`.'),
  storage: sizeWithUnit.optional().describe('Space on the data partition. Default: a tenth of it.'),
});

const podSysctl = z
  .string()
  .regex(
    /^((net|fs\.mqueue)\.([\w./-]*\*|[\w./-]*\w)|kernel\.((shm|msg)\w*\*?|sem))$/,
    'must be a sysctl that each pod has for itself: one of net.*, fs.mqueue.*, kernel.shm*, kernel.msg* or kernel.sem (set others for the whole machine, in kernel.sysctls)',
  );

export const nodeSettingsSchema = z.strictObject({
  witness: z
    .boolean()
    .optional()
    .describe(
      'The machine only votes, so that two others are highly available. It runs no pods and keeps no volumes, but has the cluster’s data and keys.',
    ),
  labels: labelsSchema.optional().describe('Labels of the Node.'),
  taints: z
    .array(taintSchema)
    .max(50)
    .refine(
      (taints) => new Set(taints.map(({ key, effect }) => `${key}:${effect}`)).size === taints.length,
      'has two taints with the same key and effect: remove one',
    )
    .optional()
    .describe('Taints of the Node.'),
  reserved: reservedSchema.optional().describe('Resources for the system, which pods cannot request.'),
  // A node has 256 addresses for pods, and needs a few spare ones while pods are replaced.
  maxPods: z.int().min(1).max(250).optional().describe('The maximum number of pods. Default: 110.'),
  allowedSysctls: z
    .array(podSysctl)
    .max(100)
    .optional()
    .describe(
      'Sysctls that pods may set besides the safe ones, such as `net.ipv4.ip_forward` or `net.core.*`.',
    ),
  proxyHealthAddress: z
    .string()
    .refine((text) => isIP(text) !== 0, 'must be an IP address, such as 0.0.0.0 for all')
    .optional()
    .describe(
      'The address of kube-proxy’s health check, on port 10256. Use `::` for a load balancer outside of the machine. Default: 127.0.0.1.',
    ),
  forwarding: forwardingSchema
    .optional()
    .describe('Connections that the machine routes, besides those of pods and to published ports.'),
  managementFrom: managementFromSchema
    .optional()
    .describe(
      'The cards and ranges that reach the management ports, besides members and pods. Default: all.',
    ),
  timeZone: z
    .string()
    .refine(
      (zone) => /^[A-Z][\w+-]*(\/[A-Z][\w+-]*)*$/.test(zone) && isTimeZone(zone),
      'must be a time zone such as Europe/Berlin',
    )
    .optional()
    .describe('The time zone of containers that set no `TZ`. Update windows and schedules keep their own.'),
  disks: disksSchema.optional().describe('Additional disks, for volumes and container images.'),
  syslog: nodeSyslogSchema.optional().describe('A syslog server that gets the machine’s log.'),
  addQuotas: z
    .boolean()
    .optional()
    .describe(
      'At its next boot, a machine whose data partition has no quotas gets them, which enforces the sizes of PVCs. It can then never run a version without quotas.',
    ),
});

export type NodeSettings = z.infer<typeof nodeSettingsSchema>;
