/**
 * The schema of a recipe. The cluster section and the agent's settings use the runtime's own schema. So the
 * builder refuses what a device would refuse at boot.
 */

import * as z from 'zod';
import { extraFormats } from '../../../runtime/base/formats/names.ts';
import { addonsSchema } from '../../../runtime/config/addons/schema.ts';
import { devicesSchema } from '../../../runtime/config/devices-schema.ts';
import { systemDiskSchema } from '../../../runtime/config/disks-schema.ts';
import { hostNamePattern } from '../../../runtime/config/machine/machine-schema.ts';
import { networkSchema, timeSchema } from '../../../runtime/config/machine/network-schema.ts';
import { recipeProxySchema } from '../../../runtime/config/machine/proxy.ts';
import { sysctlsSchema } from '../../../runtime/config/machine/sysctls.ts';
import { operatorsSchema } from '../../../runtime/config/operators-schema.ts';
import { recipeRegistriesSchema } from '../../../runtime/config/registries-schema.ts';
import { edition, editionRule, releaseSchema } from '../../../runtime/config/release-schema.ts';
import { configSchema, memberClusterSchema, nodeSchema } from '../../../runtime/config/schema.ts';
import { recipeSecretsSchema } from '../../../runtime/config/secrets-schema.ts';
import { keyFingerprintSchema } from '../../../runtime/machine/updates/encryption.ts';
import { channelSchema } from '../../../runtime/machine/updates/source/channel-index.ts';
import { type ArchitectureName, architectureNames } from '../../base/architecture.ts';
import { type TargetName, targetNames } from '../targets.ts';
import { boardSchema } from './board-schema.ts';
import { chartsSchema, kustomizeSchema, manifestsSchema } from './charts-schema.ts';
import { composeSchema } from './compose-schema.ts';
import { driversSchema } from './drivers-schema.ts';
import { fileSchema } from './file-schema.ts';
import { guestAgentNames } from './guest-agents.ts';
import { imageSchema, shipSchema } from './images-schema.ts';
import { moduleSetNames } from './module-sets.ts';
import { packageName } from './package-name.ts';
import { wifiDriverNames } from './wifi-drivers.ts';

/** The time limit of trivet-health.service must allow for it. */
export const maxHealthSeconds = 3600;

const mebibyte = 1024 * 1024;

/** A size such as `96M` or `2G`, converted to bytes. */
const sizeSchema = z
  .string()
  .regex(/^[1-9]\d*[MG]$/, 'must be a number of mebibytes or gibibytes, such as 192M or 1G')
  .transform((text) => Number.parseInt(text, 10) * (text.endsWith('G') ? 1024 * mebibyte : mebibyte));

/** The name becomes part of file names. */
const imageName = z
  .string()
  .regex(
    /^[a-z0-9][a-z0-9_-]{0,62}$/,
    'must be 1 to 63 lower-case letters, digits, hyphens or underscores, and start with a letter or digit',
  );

const unitName = z
  .string()
  .regex(
    /^[\w@:.\\-]+\.(service|socket|timer|path|mount|target)$/,
    'must be the name of a unit, such as foo.service',
  );

const agentSchema = z
  .strictObject({
    discovery: configSchema.shape.discovery,
    peers: configSchema.shape.peers,
    api: configSchema.shape.api,
    admin: configSchema.shape.admin,
    roles: configSchema.shape.roles,
    datastore: configSchema.shape.datastore,
    updates: configSchema.shape.updates,
    manifests: configSchema.shape.manifests,
    scheduler: configSchema.shape.scheduler,
  })
  .partial();

const architectureName = z.enum(architectureNames as readonly [ArchitectureName, ...ArchitectureName[]]);
export const architectureSchema = z
  .union([architectureName, z.array(architectureName).min(1)])
  .transform((value) => [...new Set([value].flat())]);
export const versionSchema = z
  .string()
  .regex(
    /^[0-9A-Za-z][0-9A-Za-z.~-]{0,31}$/,
    'must be 1 to 32 letters, digits, dots, hyphens or ~ in quotes, and start with a letter or digit',
  );
const moduleName = z.string().regex(/^[\w-]+$/, 'must be the name of a kernel module, such as ixgbe');
const consoleName = z
  .string()
  .regex(
    /^tty[A-Za-z0-9]+(,\d+[neo]?\d?r?)?$/,
    'must be a kernel console, such as ttyS0, ttyS0,115200 or tty0',
  );

/** The rules for single fields. `conflicts.ts` has the rules between fields. */
export const recipeFields = z.strictObject({
  extends: z
    .string()
    .min(1)
    .optional()
    .describe(
      'Another recipe: its path, relative to this one, or the name of a published recipe, such as `cloud-x86_64`. This recipe overrides the fields of the other one: maps are merged, and everything else is replaced.',
    ),
  name: imageName.describe(
    'Part of the image’s file name: lower-case letters, digits, hyphens and underscores.',
  ),
  version: versionSchema
    .optional()
    .describe(
      'The image’s version. An update must have a higher version. The default is Trivet’s own version.',
    ),
  architecture: architectureSchema.describe(
    'The CPU architecture, or a list of them. The build makes one image for each.',
  ),
  target: z
    .enum(targetNames as readonly [TargetName, ...TargetName[]])
    .describe(
      'The platform on which the image will run. It determines the kernel, the drivers and the boot loader. `linux` makes a package for an existing Linux system instead.',
    ),
  debian: z
    .strictObject({
      // The list of the root's files (image/builder/root/contents.txt) is written for this release.
      suite: z.literal('trixie').default('trixie').describe('The Debian release.'),
      components: z
        .array(z.enum(['main', 'contrib', 'non-free', 'non-free-firmware']))
        .default([])
        .describe('Areas of Debian’s archive in addition to those of the target.'),
    })
    .prefault({})
    .describe('Where the packages come from.'),
  packages: z
    .array(packageName)
    .default([])
    .describe('Debian packages to add. Their dependencies are added too.'),
  enable: z
    .array(unitName)
    .default([])
    .describe('The systemd units from `packages` that start at boot, such as `chrony.service`.'),
  files: z.array(fileSchema).default([]).describe('Your own files.'),
  images: z
    .array(imageSchema)
    .default([])
    .describe('Container images that are part of the appliance image. Pods can use them without a registry.'),
  registries: recipeRegistriesSchema
    .default([])
    .describe('Mirrors, CAs and credentials for the registries of container images.'),
  compose: composeSchema,
  devices: devicesSchema
    .optional()
    .describe(
      'USB sticks, serial lines and other devices by name. A container asks for one as `devices.trivet/NAME`.',
    ),
  manifests: manifestsSchema,
  charts: chartsSchema,
  kustomize: kustomizeSchema,
  secrets: recipeSecretsSchema
    .optional()
    .describe('Passwords, keys and certificates that each site generates once.'),
  release: releaseSchema
    .optional()
    .describe('The rules of the trial that this version’s application gets at an update.'),
  pullImages: z
    .boolean()
    .default(false)
    .describe(
      '`true`: include every container image that the manifests, charts and kustomizations name. Those of `compose` are included unless you write `false`.',
    ),
  edition: z
    .literal(edition, editionRule)
    .optional()
    .describe('The name of the recipe’s format. It changes no behaviour.'),
  strict: z
    .boolean()
    .default(false)
    .describe(
      '`true`: the build fails if the API would refuse an object, if a file of manifests is empty, or if a chart does not use a value. Otherwise it warns.',
    ),
  addons: addonsSchema,
  kernel: z
    .strictObject({
      commandLine: z
        .string()
        .regex(/^[\x20-\x7e]*$/, 'must be plain ASCII on one line')
        .default('')
        .describe('Added to the kernel’s command line.'),
      flavour: z
        .enum(['cloud', 'full', 'rt'])
        .optional()
        .describe(
          '`cloud` is small and for virtual machines, `full` has all drivers, and `rt` is `full` with real-time scheduling. The default depends on the target.',
        ),
      reservedCpus: z
        .int()
        .min(0)
        .max(64)
        .optional()
        .describe(
          'The number of CPUs that run the system and its interrupts. Guaranteed pods with whole CPUs get the others alone. With 0, all share all CPUs. Default: 1 for the flavour `rt`, otherwise 0.',
        ),
      backports: z
        .boolean()
        .optional()
        .describe(
          'Whether to use the newer kernel of Debian’s backports, for new hardware. Debian’s security team does not cover it. Default: only for `raspberry-pi-5`.',
        ),
      firmware: z
        .boolean()
        .default(true)
        .describe(
          'Whether images for PCs and boards get microcode and their drivers’ firmware, from Debian’s `non-free-firmware`.',
        ),
      modules: z
        .array(moduleName)
        .default([])
        .describe(
          'Kernel modules in addition to those of the target, such as `i2c-dev`. They are loaded at boot, those for disks and watchdogs in the initrd.',
        ),
      drivers: driversSchema,
      moduleSets: z
        .array(z.enum(moduleSetNames))
        .default([])
        .describe('Named sets of further kernel modules.'),
      wifiDrivers: z
        .array(z.enum(wifiDriverNames))
        .min(1)
        .optional()
        .describe(
          'The makers of the Wi-Fi chips. The default is `broadcom` on a Raspberry Pi, and otherwise `intel` and `realtek`.',
        ),
      sysctls: sysctlsSchema,
    })
    .prefault({})
    .describe('The Linux kernel.'),
  console: z
    .array(consoleName)
    .min(1)
    .optional()
    .describe(
      'The kernel’s consoles, such as `ttyS0,115200`. The last one becomes /dev/console. The default depends on the target.',
    ),
  sizes: z
    .strictObject({
      esp: sizeSchema
        .optional()
        .describe('The size of the boot partition. It must have room for three kernel images.'),
      slot: sizeSchema
        .optional()
        .describe(
          'The size of a slot. It must have room for the root file system of this version and of all later ones.',
        ),
      disk: sizeSchema
        .refine(
          (bytes) => bytes % 2 ** 30 === 0 && bytes < 2 ** 40,
          'must be whole gibibytes up to 1023G, such as 20G',
        )
        .optional()
        .describe(
          'The size of the virtual disks of `formats`. The default has 19 to 20 GiB for data in `vhdx` and `ova`, and 1 to 2 GiB in the others.',
        ),
      memory: sizeSchema
        .optional()
        .describe(
          'The memory of the smallest machine. `trivet recipe check` warns if the system and the application need more. It changes no machine.',
        ),
    })
    .prefault({})
    .describe('Sizes of partitions, such as `192M` or `1G`. The defaults depend on the target.'),
  board: boardSchema.optional().describe('HATs and other hardware on a Raspberry Pi’s GPIO header.'),
  hostname: hostNamePattern
    .default('trivet-{id}')
    .describe('The machines’ host names. `{id}` stands for eight digits that differ between machines.'),
  network: networkSchema
    .extend({
      setUpPage: z
        .boolean()
        .default(true)
        .describe('Whether a machine without contact offers the set-up page, if its label has a password.'),
    })
    .prefault({})
    .describe('The machine’s network.'),
  time: timeSchema.prefault({}).describe('The machine’s clock.'),
  proxy: recipeProxySchema
    .optional()
    .describe(
      'The HTTP proxy for servers outside of the site, without user and password. The build itself does not use it.',
    ),
  certificates: z
    .array(z.string().min(1))
    .default([])
    .describe(
      'PEM files, relative to the recipe, with certificate authorities that the device trusts in addition to Debian’s.',
    ),
  data: z
    .strictObject({
      fileSystem: z.literal('ext4').default('ext4').describe('The file system.'),
      maxSize: sizeSchema
        .optional()
        .describe('The largest size of the partition. By default, the partition fills the disk.'),
      encrypt: z
        .literal('tpm2')
        .optional()
        .describe(
          '`tpm2`: the partition is encrypted, and can be opened only with the machine’s TPM 2.0 or with the recovery key. By default, it is not encrypted.',
        ),
    })
    .prefault({})
    .describe('The data partition.'),
  update: z
    .strictObject({
      source: z
        .url({ protocol: /^https?$/, error: 'must be an http or https URL' })
        .optional()
        .describe(
          'The URL of a directory that `trivet publish` has written. Machines get their updates from there.',
        ),
      channel: channelSchema
        .default('stable')
        .describe('The channel of the update source from which machines get their updates.'),
      healthSeconds: z
        .int()
        .min(20)
        .max(maxHealthSeconds)
        .default(300)
        .describe(
          'The time limit for a new version to prove that it works. After up to three starts that each miss it, the device rolls back to the old version. The checks of the network, containers and addons can add 540 seconds to each start.',
        ),
    })
    .prefault({})
    .describe('Updates of the system.'),
  formats: z
    .array(z.enum(['raw', ...extraFormats]))
    .default([])
    .describe('Additional formats. The raw image, its .zst and its block map are always written.'),
  guestAgents: z
    .array(z.enum(guestAgentNames))
    .optional()
    .describe(
      'The hypervisors whose guest agents the image has. Default: all for the target `cloud`, otherwise none.',
    ),
  installer: z
    .strictObject({ disk: systemDiskSchema.prefault({}).describe('The rules that choose the disk.') })
    .optional()
    .describe(
      'Also writes an ISO that installs the image on a machine’s inner disk. `{}` takes the only inner disk, if it is empty.',
    ),
  ship: shipSchema,
  keys: z
    .string()
    .min(1)
    .optional()
    .describe(
      'The directory with the keys, relative to the recipe (`trivet keys create`). By default, the build looks in `~/.config/trivet/keys` for the keys with `keyFingerprint`.',
    ),
  keyFingerprint: keyFingerprintSchema
    .optional()
    .describe(
      'The fingerprint of the keys, as `trivet keys show` prints it. A build with other keys is refused. `trivet recipe new` writes it.',
    ),
  secureBoot: z
    .enum(['own-keys', 'shim'])
    .optional()
    .describe(
      '`own-keys`, the default: the firmware must know your certificate. `shim`: the image starts with Microsoft’s keys, and somebody confirms your certificate once at each machine.',
    ),
  cluster: memberClusterSchema
    .optional()
    .describe(
      'The cluster that devices join. Without `secret` and `token`, the build takes the secret from the keys. If this section is missing, a device waits until another source of configuration names the cluster, such as trivet.yaml on its boot partition.',
    ),
  operators: operatorsSchema
    .optional()
    .describe(
      'The operators who may send requests from outside the cluster. By default, the only operator is the person who builds the image. `[]` means no operators.',
    ),
  node: nodeSchema
    .omit({ name: true })
    .partial()
    .optional()
    .describe('Settings of the node. A recipe can set all but `name`.'),
  agent: agentSchema.prefault({}).describe('Settings of the agent.'),
});

export type Recipe = z.infer<typeof recipeFields>;
