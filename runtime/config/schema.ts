/**
 * The schema of the agent's configuration (`/etc/trivet/config.yaml`). The recipe's `cluster` section uses
 * the same `clusterSchema`, so that the builder refuses every configuration that a device would refuse.
 */

import { isIP } from 'node:net';
import * as z from 'zod';
import { minDiskMegabytes, minMemoryMegabytes } from '../base/container-needs.ts';
import { minorOf, servedKubernetes } from '../base/kubernetes-version.ts';
import { validateFloatingAddress } from './addons/address-pool.ts';
import { addonsSchema } from './addons/schema.ts';
import { frontProxySchema, oidcSchema } from './api-authentication-schema.ts';
import { auditSchema } from './audit-schema.ts';
import { blockedSchema } from './blocked-destinations.ts';
import { enrolmentSchema } from './enrolment-schema.ts';
import { etcdApiSchema, etcdSchema } from './etcd-schema.ts';
import { timeSchema } from './machine/network-schema.ts';
import { manifestSettingsSchema } from './manifests-schema.ts';
import { nodeSettingsSchema } from './node-schema.ts';
import { operatorsSchema } from './operators-schema.ts';
import { podSecuritySchema } from './pod-security-schema.ts';
import { rangesSchema } from './ranges-schema.ts';
import { registriesSchema } from './registries-schema.ts';
import { schedulerSchema } from './scheduler-schema.ts';
import { updatesSchema } from './updates-schema.ts';

/** A secret of this length cannot be guessed from recorded handshakes; see docs/decisions/identity.md. */
export const secretMinimumLength = 16;

/**
 * The longest text that a device reads as a configuration. The limit saves memory: a parsed YAML text needs
 * many times the memory of the text itself.
 */
export const maxConfigCharacters = 64 * 1024;

/** A DNS label. Cluster and node names must be labels, because they appear in mDNS and in certificates. */
export const dnsLabelSchema = z
  .string()
  .regex(
    /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/,
    'must be 1 to 63 lower-case letters, digits or hyphens, and start and end with a letter or digit',
  );

/** A token from `trivet token create`, with which a machine can join a cluster. */
export const tokenSchema = z
  .string()
  .regex(/^t1-[0-9a-f]{8}-[0-9a-f]{32}-[0-9a-f]{32}$/, 'must be a token as "trivet token create" prints it');

export const failureDomainSchema = z
  .union([z.string(), z.int().min(0)])
  .transform(String)
  .refine(
    (label) => /^[\x21-\x7e]{1,63}$/.test(label),
    'must be a number, or 1 to 63 ASCII characters without spaces (no letters with accents)',
  );

/**
 * The fields of `cluster`, without the checks that compare several fields. A partial configuration may have
 * only some of these fields.
 */
export const clusterFields = z.strictObject({
  name: dnsLabelSchema.describe(
    'The name of the cluster. Machines with the same name and secret form one cluster.',
  ),
  secret: z
    .string()
    .min(
      secretMinimumLength,
      `must be at least ${secretMinimumLength} characters: it is all that keeps strangers out (for example the output of: openssl rand -hex 16)`,
    )
    .optional()
    .describe(
      'The enrolment secret, with which machines prove that they belong to the cluster. It is never sent. Required, unless there is a `token`.',
    ),
  token: tokenSchema
    .optional()
    .describe(
      'A one-time token, used instead of the secret. It admits only this machine to an existing cluster (`trivet token create`).',
    ),
  voucher: z
    .string()
    .regex(
      /^v1\.[A-Za-z0-9_-]{1,2048}\.[A-Za-z0-9_-]{86}\.[A-Za-z0-9_-]{43}$/,
      'must be a voucher as "trivet factory batch" writes it',
    )
    .optional()
    .describe(
      'A voucher, used in addition to the secret. It admits this machine once (`trivet factory batch`).',
    ),
  siteKey: z
    .string()
    .regex(/^s1\.[\w-]+$/, 'must be a site key as "trivet factory batch --sites" writes it')
    .optional()
    .describe(
      'The secret with which the addon `fleet` speaks for this site (`trivet factory batch --sites`).',
    ),
  expect: z
    .int()
    .min(1)
    .max(7)
    .default(3)
    .describe(
      'How many blank machines must find each other before one of them starts the cluster. 1 for a single machine.',
    ),
  failureDomain: failureDomainSchema
    .optional()
    .describe(
      'The rack, room or site of this machine: a group of machines that can fail together. Voters are distributed over the failure domains. In a cloud, the default is the zone.',
    ),
  weight: z
    .int()
    .min(-1000)
    .max(1000)
    .default(0)
    .describe(
      'Machines with a lower weight become voters first, and those with a higher weight lose that role first. An even distribution of voters over the failure domains takes precedence over the weight.',
    ),
  certificateHours: z
    .number()
    .min(0.001)
    .max(87_600)
    .default(720)
    .describe(
      'How many hours a node’s certificate is valid, by the cluster’s clock. It is renewed after half of this time.',
    ),
  evictAfterSeconds: z
    .int()
    .min(0)
    .max(31_536_000)
    .default(30)
    .describe(
      'How long a pod stays on a node that is lost or not ready, before it is replaced on another node. It applies to new pods without a toleration of their own.',
    ),
  localCopy: z
    .enum(['all', 'voters', 'off'])
    .optional()
    .describe(
      'Which nodes keep a copy on disk of what their pods need, so that they can start the pods without a quorum. Default: `all`.',
    ),
  imageSharing: z
    .enum(['copies', 'layers', 'off'])
    .optional()
    .describe(
      'How nodes share pulled images. With `layers`, they get layers from each other. With `copies`, two machines also keep each image in use, so that pods can move while the registry is unreachable. Default: `copies`.',
    ),
  imageMegabitsPerSecond: z
    .int()
    .min(1)
    .max(100_000)
    .optional()
    .describe('The highest rate at which a node sends images to all other nodes together. Default: 200.'),
  retireAfterMinutes: z
    .int()
    .min(0)
    .max(525_600)
    .optional()
    .describe(
      'A machine that has been offline for this long is retired, if another machine has taken its place and it has no volume. 0: never. Default: 30.',
    ),
  trashDays: z
    .int()
    .min(0)
    .max(3650)
    .optional()
    .describe(
      'For how many days of running time a deleted volume can be brought back, unless its space is needed. 0 erases it at once. Default: 7.',
    ),
  blockedForPods: blockedSchema
    .optional()
    .describe('The addresses and ports that pods may not reach. Default: `[metadata, peers]`.'),
  address: z
    .string()
    .superRefine((text, context) => {
      const message = validateFloatingAddress(text);
      if (message !== null) context.addIssue({ code: 'custom', message });
    })
    .optional()
    .describe(
      'A free address of the site’s network, at which one node serves the Kubernetes API and `--server`.',
    ),
  preferDualStack: z
    .boolean()
    .optional()
    .describe(
      'Gives new Services with `ipFamilyPolicy: PreferDualStack` an IPv6 address too. `RequireDualStack` works without it. Default: false.',
    ),
  network: rangesSchema
    .prefault({})
    .describe(
      'The addresses of pods and Services. They are fixed when the cluster is created, and never change afterwards.',
    ),
  enrolment: enrolmentSchema
    .prefault({})
    .describe('Limits which machines the secret admits, how many, and for how long.'),
});

const noSecret = {
  path: ['secret'],
  message:
    'is missing: set the secret that all machines of the cluster share, or a token for this machine (cluster.token)',
};

const secretBesideToken = {
  path: ['secret'],
  message: 'cannot be set together with cluster.token: set only one of them',
};

const voucherBesideToken = {
  path: ['voucher'],
  message: 'is only for a machine with a secret: a machine with a token needs no voucher, so leave it out',
};

export const clusterSchema = clusterFields
  .refine(({ secret, token }) => secret !== undefined || token !== undefined, noSecret)
  .refine(({ secret, token }) => secret === undefined || token === undefined, secretBesideToken)
  .refine(({ token, voucher }) => token === undefined || voucher === undefined, voucherBesideToken);

/**
 * The schema for a member, which needs no secret: it has a certificate, and the cluster stores the key that
 * was derived from the secret.
 */
export const memberClusterSchema = clusterFields
  .refine(({ secret, token }) => secret === undefined || token === undefined, secretBesideToken)
  .refine(({ token, voucher }) => token === undefined || voucher === undefined, voucherBesideToken);
export const maxAddresses = 64;
/** A label of a host name (RFC 1123). */
const labelPattern = /^[A-Za-z0-9]([A-Za-z0-9-]{0,61}[A-Za-z0-9])?$/;
const maxName = 253;

function isHostName(text: string): boolean {
  return text.length <= maxName && text.split('.').every((label) => labelPattern.test(label));
}

/** `host:port`. The default port is 7443. IPv6 addresses have brackets. */
export const addressSchema = z
  .string()
  .regex(
    /^(\[[0-9a-fA-F:.%a-z]+\]|[A-Za-z0-9.-]+)(:\d{1,5})?$/,
    'must be HOST or HOST:PORT, with an IPv6 address in brackets, such as 192.0.2.11, nodes.example.net or [2001:db8::1]:7443',
  )
  .refine((text) => {
    const [, host = '', port = '1'] = /^(\[.+\]|[^:]+)(?::(\d+))?$/.exec(text) ?? [];
    return Number(port) >= 1 && Number(port) <= 65535 && (host.startsWith('[') || isHostName(host));
  }, 'must have a port from 1 to 65535, and a valid host name (RFC 1123)');

const discoverySchema = z.strictObject({
  mdns: z.boolean().default(true).describe('Whether to find peers on the link by multicast DNS.'),
  mdnsInterface: z
    .ipv4()
    .optional()
    .describe(
      'Use multicast DNS only on the interface with this IPv4 address. Without it, all interfaces are used.',
    ),
  addresses: z
    .array(addressSchema)
    .max(maxAddresses)
    .default([])
    .describe(
      'Addresses and host names of peers, in addition to those from multicast DNS, as `HOST` or `HOST:PORT`. All addresses of a name are tried.',
    ),
  domain: z
    .string()
    .refine(isHostName, 'must be a domain, such as edge.example.net')
    .optional()
    .describe('A domain whose SRV entries `_trivet._tcp` contain the nodes’ names and ports.'),
});

const peersSchema = z.strictObject({
  address: z.string().default('::').describe('The address to listen on for the other members.'),
  port: z.int().min(0).max(65535).default(7443).describe('The TCP port for the other members.'),
});

const apiSchema = z.strictObject({
  enabled: z
    .boolean()
    .default(true)
    .describe('Whether this node serves the Kubernetes API and can run its controllers.'),
  // Without quotes, YAML reads a release as a number. An ended release must not stop an agent, so only the
  // builder and the commands refuse it (`explainEndedKubernetes`).
  version: z
    .union([z.string(), z.number()], `must be ${servedKubernetes}`)
    .transform(String)
    .refine(
      (given) => /^1\.\d\d$/.test(given) && minorOf(given) <= minorOf(servedKubernetes),
      `must be ${servedKubernetes}`,
    )
    .optional()
    .describe(`The version of Kubernetes. Trivet serves only ${servedKubernetes}, which is the default.`),
  address: z.string().default('::').describe('The address to listen on for clients of the Kubernetes API.'),
  port: z
    .int()
    .min(0)
    .max(65535)
    .default(6443)
    .describe('The TCP port of the Kubernetes API. 0 means any free port, which is then written to the log.'),
  metricsPort: z
    .int()
    .min(0)
    .max(65535)
    .optional()
    .describe(
      'The TCP port at which Prometheus reads this node’s metrics, as from a kubelet. 0 closes it. Default: 10250, or 0 if `api.address` is a loopback address.',
    ),
  names: z
    .array(
      z.string().refine((name) => isHostName(name) || isIP(name) !== 0, {
        message: 'must be a host name or an IP address without a port, such as api.example.net',
      }),
    )
    .max(50)
    .default([])
    .describe(
      'Further names and addresses at which clients reach this node’s API, such as those of a load balancer or a public address in a cloud. They are added to the node’s certificate.',
    ),
  audit: auditSchema.optional().describe('The audit log of requests. Without it, there is none.'),
  denyServiceExternalIPs: z
    .boolean()
    .optional()
    .describe(
      'Whether new addresses in the `externalIPs` of Services are refused. Default: only to limited roles.',
    ),
  podSecurity: podSecuritySchema
    .optional()
    .describe('The Pod Security levels of namespaces that have no label for them, except `kube-system`.'),
  oidc: oidcSchema.default([]).describe('OpenID Connect providers whose tokens are accepted.'),
  frontProxy: frontProxySchema
    .optional()
    .describe('A proxy that may act for the users that its headers name. Without it, there is none.'),
});

export const nodeSchema = z.strictObject({
  name: dnsLabelSchema
    .optional()
    .describe('The name of the node. Default: the host name and the first digits of the node’s id.'),
  containers: z
    .enum(['auto', 'off'])
    .default('auto')
    .describe(
      `Whether this machine runs containers. \`auto\`: it does if it has at least ${minMemoryMegabytes} MB of memory and ${minDiskMegabytes / 1000} GB of space for data. \`off\`: it is a member of the cluster, but runs no containers.`,
    ),
  ...nodeSettingsSchema.shape,
});

const containersSchema = z.strictObject({
  engine: z.string().default('/run/containerd/containerd.sock').describe('containerd’s socket.'),
  request: z
    .string()
    .default('/run/trivet/containers')
    .describe('The agent creates this file when it needs containerd, and systemd then starts containerd.'),
  helper: z
    .string()
    .default('/run/trivet/helper.sock')
    .describe(
      'The socket of the helper program, which carries out the actions for which the agent lacks permission.',
    ),
  images: z
    .string()
    .default('/usr/lib/trivet/images')
    .describe('The directory of the container images in the root file system.'),
  logs: z.string().default('/var/log/pods').describe('The directory for the logs of containers.'),
  network: z
    .string()
    .default('/run/trivet/cni')
    .describe('The directory in which the agent configures the network plugin.'),
  kubelet: z
    .string()
    .default('/var/lib/kubelet')
    .describe('The directory in which charts expect the files and sockets of a kubelet.'),
});

const adminSchema = z.strictObject({
  socket: z
    .string()
    .default('/run/trivet/trivet.sock')
    .describe('The administration socket, for the commands on this machine. Only root can use it.'),
  consoles: z
    .array(z.string().regex(/^\/dev\/[\w./-]+$/, 'must be a device, such as /dev/hvc0'))
    .default([])
    .describe(
      'Character devices that also serve the administration protocol, such as `/dev/hvc0`, a private channel to the hypervisor. A missing device is ignored. Set this in the recipe, because the agent may open only devices that the recipe lists.',
    ),
});

const rolesSchema = z.strictObject({
  voters: z
    .int()
    .min(1)
    .max(7)
    .refine(
      (count) => count % 2 === 1,
      'must be odd: 4 voters survive the loss of only one voter, just as 3 do',
    )
    .default(3)
    .describe('How many nodes vote. The number must be odd.'),
  standbys: z
    .int()
    .min(0)
    .max(7)
    .default(2)
    .describe('How many nodes store the data without voting, ready to replace a lost voter.'),
});

const datastoreSchema = z.strictObject({
  etcd: etcdSchema
    .optional()
    .describe('An external etcd for the data. Without it, the embedded datastore is used.'),
  etcdApi: etcdApiSchema.prefault({}).describe('Where this node serves etcd’s API.'),
  heartbeatMilliseconds: z
    .int()
    .min(10)
    .max(10_000)
    .default(100)
    .describe('The time between two heartbeats of the leader.'),
  electionMilliseconds: z
    .int()
    .min(50)
    .max(60_000)
    .default(500)
    .describe(
      'The shortest election timeout. It increases by itself if the disk, the machine or the network is slow.',
    ),
  spaceLimitBytes: z
    .int()
    .min(1_048_576)
    .default(2 * 1024 * 1024 * 1024)
    .describe(
      'If the database is larger than this, writes that make the data larger are refused. On a small disk the limit is lower: 35 % of the disk’s size.',
    ),
  historySeconds: z
    .int()
    .min(10)
    .max(31_536_000)
    .default(300)
    .describe(
      'History is kept at least this long, and at most twice as long. Less history is kept if space is low, or if there are more revisions than `keepRevisions`.',
    ),
  keepRevisions: z
    .int()
    .min(1_000)
    .default(1_000_000)
    .describe('The maximum number of revisions in the history, whatever their age.'),
  keepEntries: z
    .int()
    .min(0)
    .default(5_000)
    .describe(
      'How many applied log entries are kept, so that a node that was offline for a short time needs no snapshot.',
    ),
  compactEvery: z
    .int()
    .min(1)
    .default(10_000)
    .describe('The log is compacted after this number of applied entries.'),
});

export const configSchema = z.strictObject({
  cluster: clusterSchema.describe('The cluster to which the machine belongs.'),
  node: nodeSchema.prefault({}).describe('This machine.'),
  discovery: discoverySchema.prefault({}).describe('How machines find each other.'),
  peers: peersSchema.prefault({}).describe('Connections between members.'),
  admin: adminSchema.prefault({}).describe('Local administration.'),
  api: apiSchema.prefault({}).describe('The Kubernetes API.'),
  roles: rolesSchema.prefault({}).describe('How many nodes store the data.'),
  datastore: datastoreSchema.prefault({}).describe('The replicated datastore.'),
  containers: containersSchema
    .prefault({})
    .describe(
      'The places that the agent shares with the container engine. The image depends on them: do not change them.',
    ),
  updates: updatesSchema
    .prefault({})
    .describe('When and how the cluster updates itself from the update source of its image.'),
  manifests: manifestSettingsSchema.prefault({}).describe('Manifests that the cluster fetches by itself.'),
  addons: addonsSchema,
  registries: registriesSchema
    .default([])
    .describe('Mirrors, CAs and credentials for the registries of container images.'),
  time: timeSchema
    .optional()
    .describe('The clock of a machine that runs an image. It overrides the recipe and `machine.yaml`.'),
  scheduler: schedulerSchema.prefault({}).describe('How the scheduler chooses a node for each pod.'),
  operators: operatorsSchema
    .default([])
    .describe('The operators, who may send requests from outside the cluster (`trivet status --server`).'),
  dataDirectory: z
    .string()
    .default('/var/lib/trivet')
    .describe('The directory for all persistent data of the node.'),
});

export type Config = z.infer<typeof configSchema>;

/** A configuration in which every part is optional. */
export const partialConfigSchema = configSchema.extend({ cluster: clusterFields.partial() }).partial();

/** Fields whose values are never shown. */
export const secretFields: readonly string[] = [
  'cluster.secret',
  'cluster.token',
  'cluster.voucher',
  'cluster.siteKey',
];
