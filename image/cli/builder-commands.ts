/** The builder's commands, in the order of the help. Each loads its code only when it runs. */

import type { Command } from '../../runtime/cli/words/command.ts';
import { onlyFor } from '../../runtime/cli/words/operations.ts';
import { withRule } from '../../runtime/cli/words/option-rules.ts';
import { fleetCommand } from './fleet-commands.ts';
import { prepareInstaller } from './installer-commands.ts';
import { applyMirrorOptions, lockOptions, mirrorOptions } from './mirror-options.ts';
import { sourceCommands } from './source-commands.ts';

const json = ['--json', 'Print JSON'] as const;
const previous =
  'Report what an update from this version refuses and deletes. FILE is its .recipe.yaml, image or recipe';

export const builderCommands: readonly Command[] = [
  {
    name: 'recipe',
    group: 'images',
    takes: '<operation> [...recipes]',
    summary: 'Write, check and show recipes',
    operations: {
      'new NAME':
        'Write a new recipe, NAME.yaml, for the folder’s Compose file, and make its keys in ~/.config/trivet/keys',
      'check FILE…': 'Check recipes',
      'check-devices FILE LIST': 'Check that the image has drivers for a list from lspci -nn, lsusb or sysfs',
      'show FILE': 'Show a recipe, merged with the recipes that it extends',
      'render FILE': 'Print the Kubernetes objects of a recipe’s Compose files, charts and manifests',
      schema: 'Print the JSON Schema of recipes, for editors',
    },
    options: [
      ...onlyFor(
        ['new'],
        ['--extends <recipe>', 'The published recipe that a new one extends', 'cloud-x86_64'],
      ),
      ...onlyFor(['check'], ['--previous <file>', `${previous}`]),
      ...onlyFor(
        ['check-devices'],
        ['--arch <name>', 'The machine’s architecture, if the recipe has several'],
      ),
      ...onlyFor(['render'], ['--secrets', 'Also print the values of Secrets']),
      withRule(json, { excludes: ['new', 'render'] }),
    ],
    examples: [
      'trivet recipe new kitchen --extends raspberry-pi-4',
      'trivet recipe check kitchen.yaml',
      'trivet recipe check kitchen.yaml --previous out/kitchen/trivet-kitchen-1.0.recipe.yaml',
      'trivet recipe check-devices kitchen.yaml lspci.txt',
      'trivet recipe show kitchen.yaml',
    ],
    place: 'workstation',
    run: async (input) => (await import('./recipe.ts')).recipeCommand(input),
  },
  {
    name: 'build',
    group: 'images',
    takes: '<recipe>',
    summary: 'Build a system image and its update file from a recipe',
    options: [
      ['--out <dir>', 'Directory for the image (default: out/shop for the file shop.yaml)'],
      ['--arch <names>', 'Build only these architectures of the recipe, separated by commas'],
      ['--lock <file>', 'Use exactly the packages in this lock file of an earlier build'],
      [
        '--previous <file>',
        `${previous} (default: the last version in the image’s directory, with warnings only)`,
      ],
      ['--offline', 'Use only what is in the cache'],
      ...mirrorOptions,
      ...lockOptions.map((option) => withRule(option, { needs: ['--lock'] })),
      [
        '--export-inputs <dir>',
        'Also copy all downloads into this folder, for later builds with --lock and --inputs',
      ],
      ['--keys <dir>', 'Use the keys in this directory (default: the keys that the recipe names)'],
      withRule(
        [
          '--development',
          'Use the development keys, and the example secret unless the recipe has one. Everybody has both',
        ],
        { excludes: ['--keys', '--from-keys', '--from-development', '--plain'] },
      ),
      [
        '--plain',
        'Do not encrypt the update file, for machines that have no update key yet. The file then reveals the secrets of the image',
      ],
      withRule(
        [
          '--from-development',
          'Make the update file for machines with the development keys, which it replaces with yours',
        ],
        { needs: ['--plain'], excludes: ['--from-keys'] },
      ),
      [
        '--from-keys <dir>',
        'Make the update file for machines with the keys in this directory, which it replaces',
      ],
      [
        '--format <names>',
        'Also write these formats, separated by commas: qcow2, vmdk, vhd, vhdx, ova, gce, img (default: those in the recipe)',
      ],
      ['--quick', 'Compress .raw.zst and the update file only lightly, for trying; the image is the same'],
      withRule(
        ['--local', 'Build only an update for the nodes of "trivet up --slots", which takes seconds'],
        {
          excludes: [
            '--arch',
            '--lock',
            '--previous',
            '--offline',
            '--export-inputs',
            '--keys',
            '--development',
            '--plain',
            '--from-keys',
            '--format',
            '--quick',
          ],
        },
      ),
      ['--json', 'Print the report as JSON'],
    ],
    examples: ['trivet build kitchen.yaml', 'trivet build cloud-x86_64 --format qcow2,vmdk --keys keys'],
    place: 'workstation',
    run: async (input) => (await import('./build.ts')).buildCommand(input),
  },
  {
    name: 'boot',
    group: 'local',
    takes: '<image>',
    summary: 'Boot virtual machines with an image, connect them by a private switch, and show their cluster',
    options: [
      ['--nodes <n>', 'Number of machines, which start a cluster together (default: 3)'],
      ['--online', 'Let the machines reach registries, and everything else that this computer reaches'],
      [
        '-p, --publish <ports>',
        'Forward a port of this computer to a node port: [[ADDRESS:]PORT:]NODE-PORT[/udp][@VIRTUAL-IP]; may be repeated',
      ],
      ['--disk <size>', 'Disk of each machine, such as 20G (default: 4G more than the image)'],
      ['--direct', 'Load the kernel without firmware and boot loader, which is quicker'],
      ['--memory <mebibytes>', 'Memory of each machine (default: 512)'],
      [
        '--dir <directory>',
        'Keep disks and console logs in this directory, and start the machines that it has (default: a temporary one)',
      ],
      [
        '--json',
        'Print one line of JSON when the cluster is highly available, or has formed with one or two machines',
      ],
    ],
    examples: ['trivet boot out/kitchen/trivet-kitchen-0.6.0.raw --nodes 1 --online --publish 8080:30080'],
    place: 'workstation',
    run: async (input) => (await import('./boot.ts')).bootCommand(input),
  },
  {
    name: 'flash',
    group: 'images',
    takes: '<image> [device]',
    summary: 'Write a system image onto a disk or SD card, and read it back',
    details: `IMAGE is a .raw or .raw.zst file, or - for standard input (either kind). DEVICE is a disk such as /dev/sdb, or a file. If DEVICE is left out, you choose from a list of suitable disks. The command never writes to a mounted disk or to the disk of the running system. At a terminal, the command asks for the settings of the machine, unless options give them. If SHA256SUMS and the block map (.bmap) are beside the image, the image is checked against them. All written data is read back and compared, bypassing this machine's cache if possible. A cache in the card itself cannot be bypassed. With a block map, the parts of the image without data are not written, and the disk keeps its old data there. Exit codes: 0 written and compared, 1 failed, 2 wrong usage, 130 stopped.`,
    options: [
      [
        '--config <file>',
        'Write this complete or partial configuration to the boot partition, as trivet.yaml. If this is a bundle folder from "trivet factory batch", all its files are written',
      ],
      withRule(['--cluster <name>', 'The name of the cluster that the machine joins or starts'], {
        excludes: ['--config'],
      }),
      withRule(['--secret <text>', 'The secret of the cluster; - reads it from standard input'], {
        needs: ['--cluster'],
      }),
      withRule(
        [
          '--token <text>',
          'A token that admits this machine, instead of the secret; - reads it from standard input',
        ],
        { needs: ['--cluster'], excludes: ['--secret'] },
      ),
      ['--name <name>', 'Host name of the machine'],
      ['--witness', 'The machine only votes, so that two others are highly available'],
      [
        '--address <address>',
        'Fixed address with its prefix length, such as 192.0.2.11/24 (default: by DHCP)',
      ],
      ['--gateway <address>', 'Gateway for the fixed address'],
      ['--dns <addresses>', 'Name servers, separated by commas'],
      ['--ntp <servers>', 'Time servers, separated by commas'],
      ['--wifi <name>', 'Join this Wi-Fi network'],
      ['--wifi-password <text>', 'The password of the Wi-Fi network; - reads it from standard input'],
      [
        '--wifi-country <code>',
        'Country code, such as DE. Needed for Wi-Fi channels that only some countries allow',
      ],
      ['--proxy <url>', 'HTTP proxy for registries and other servers outside of the site'],
      ['--proxy-bypass <names>', 'Servers to reach without the proxy, such as a registry of the site'],
      [
        '--machine <file>',
        'Write these settings of the machine to the boot partition, as machine.yaml; the options above override them',
      ],
      ['--yes', 'Do not ask'],
      ['--force', 'Also allow disks that are not removable. Disks in use are always refused'],
      ['--create', 'Create DEVICE as a new sparse file, with room for containers'],
      withRule(['--size <size>', 'Size of the new file, such as 20G (default: 4G more than the image)'], {
        needs: ['--create'],
      }),
      ['--json', 'Print the result as JSON. Without DEVICE, list the removable disks that are not in use'],
    ],
    examples: [
      'trivet flash out/usb-x86_64/trivet-usb-x86_64-0.6.0.raw.zst',
      'trivet flash image.raw.zst /dev/sdb --config kitchen.yaml',
      'trivet flash image.raw.zst /dev/sdb --name kitchen-1 --address 192.0.2.11/24 --gateway 192.0.2.1 --dns 192.0.2.53',
      'ssh builder cat image.raw.zst | trivet flash - /dev/sdb --yes',
    ],
    place: 'workstation',
    run: async (input) => (await import('./flash.ts')).flashCommand(input),
  },
  {
    name: 'factory',
    group: 'fleets',
    takes: '<operation> [target]',
    summary: 'Prepare many devices that may join a cluster',
    details:
      'A batch has a bundle (a folder with the configuration) and a label for each device. It also has a list of the devices, and a signed list for their cluster. RECIPE must have a "cluster" section. The devices\' image can come from another recipe that has no such section. Each bundle admits one machine, once; "trivet vouchers" on any member shows which were used. A second batch with the same key adds devices, and replaces nothing.',
    operations: {
      'batch RECIPE': 'Write a batch of devices for the cluster in the recipe; needs --count and --out',
      'install DIR':
        'Install and test the PCs of a batch over the network; needs root, --installer and --interface',
      'verify DIR': 'Check the signature of a batch, and that all files match the signed list',
    },
    options: [
      ...onlyFor(
        ['batch'],
        ['--count <n>', 'Number of devices; with --sites, of each site (default: 3)'],
        [
          '--sites <file>',
          'Prepare many clusters for a fleet. The file is a CSV table with the column site, and optionally labels, machines, witness, access key, secret key',
        ],
        withRule(['--fleet <dir>', 'The directory of the fleet (default: fleet)'], {
          needs: ['--sites'],
        }),
        ['--out <dir>', 'Directory for the batch; must not exist yet'],
        [
          '--keys <dir>',
          'Take the cluster’s secret from these keys, unless the recipe has one (default: the keys that the recipe names)',
        ],
        withRule(['--development', 'Use the example secret, unless the recipe has one'], {
          excludes: ['--keys'],
        }),
        withRule(['--prefix <name>', 'Name the devices NAME-0001, NAME-0002, …'], {
          excludes: ['--sites'],
        }),
        withRule(['--first <n>', 'The number in the first name (default: 1)'], {
          excludes: ['--sites'],
          needs: ['--prefix'],
        }),
        withRule(
          [
            '--serials <file>',
            'Bind each bundle to one machine. The file lists the serial numbers, one per line',
          ],
          { excludes: ['--sites'] },
        ),
        withRule(
          [
            '--machines <file>',
            'Give each device its own settings. The file is a CSV table with the columns name, address, gateway, dns, ntp, wifi, wifi password, wifi country, proxy, proxy bypass, witness, serial; all are optional',
          ],
          { excludes: ['--sites'] },
        ),
      ),
      ...onlyFor(
        ['batch'],
        ['--key <file>', 'The key that signs the batch; created if it does not exist (default: factory.key)'],
      ),
      ...onlyFor(
        ['install'],
        ['--installer <iso>', 'The installer that "trivet build" has written'],
        ['--interface <name>', 'The card of this computer on the machines’ network, which has a DHCP server'],
        ['--without-device <name>', 'A named device of the recipe that only the site has; may be repeated'],
      ),
      ...onlyFor(['verify'], ['--key <file>', 'The key that must have signed the batch']),
      ...onlyFor(['batch', 'verify'], json),
    ],
    examples: [
      'trivet factory batch site.yaml --count 100 --out batch-1 --prefix pos',
      'trivet factory batch site.yaml --machines shops.csv --out batch-2',
      'trivet factory batch site.yaml --sites sites.csv --out batch-3',
      'sudo trivet factory install batch-1 --installer shop.iso --interface eth1',
      'trivet factory verify batch-1 --key factory.key',
    ],
    place: 'workstation',
    run: async (input) => (await import('./factory.ts')).factoryCommand(input),
  },
  prepareInstaller,
  ...sourceCommands,
  fleetCommand,
  {
    name: 'inspect',
    group: 'images',
    takes: '<image>',
    summary: 'Show what is in an image, an update or a patch',
    options: [['--files', 'Show every file of the root file system with its origin'], json],
    examples: ['trivet inspect image.raw.zst --files'],
    place: 'workstation',
    run: async (input) => (await import('./inspect.ts')).inspectCommand(input),
  },
  {
    name: 'verify',
    group: 'images',
    takes: '<image>',
    summary: 'Check that an image is unchanged, and who signed it',
    options: [
      ['--rebuild', 'Build the image again from the recipe and the lock file beside it, and compare'],
      [
        '--keys <dir>',
        'Require signatures by the keys in this directory (public keys and certificates are enough)',
      ],
      withRule(['--public-key <file>', 'Require that SHA256SUMS is signed with this key'], {
        excludes: ['--keys'],
      }),
      ...mirrorOptions,
      ...lockOptions.map((option) => withRule(option, { needs: ['--rebuild'] })),
      json,
    ],
    examples: ['trivet verify image.raw.zst --keys keys'],
    place: 'workstation',
    run: async (input) => (await import('./verify.ts')).verifyCommand(input),
  },
  {
    name: 'outdated',
    group: 'images',
    takes: '<image>',
    summary: 'Check whether Debian has security updates for an image',
    details: `IMAGE is the lock file of a build, or the image, update or bill of materials beside it.

Exit codes: 0 all packages are current, 1 the check failed, 2 wrong usage, 3 security updates, 4 only other changes.`,
    options: [
      mirrorOptions[0],
      [
        '--security-mirror <url>',
        'The mirror of security updates (default: TRIVET_SECURITY_MIRROR, or found automatically)',
      ],
      json,
    ],
    examples: ['trivet outdated out/kitchen/trivet-kitchen-1.0.lock.json'],
    place: 'workstation',
    run: async (input) => {
      applyMirrorOptions(input);
      const { checkOutdated } = await import('./outdated.ts');
      const { text, exitCode } = await checkOutdated(input.args[0] ?? '', input.flag('json'));
      process.stdout.write(text);
      process.exitCode = exitCode;
    },
  },
  {
    name: 'binary',
    group: 'images',
    summary: 'Build only the executable of the device',
    options: [
      [
        '--arch <names>',
        'Architectures, separated by commas: x86_64, arm64 (default: that of this computer)',
      ],
      ['--out <dir>', 'Directory for the executable', 'out/bin'],
      ['--relink-kit', 'Also write an archive for linking the executable again with another C library'],
      ['--engine', 'Also write an archive with the container engine, for "trivet install --engine"'],
      ...mirrorOptions,
      ['--json', 'Print sizes and times as JSON'],
    ],
    examples: ['trivet binary --arch arm64'],
    place: 'workstation',
    run: async (input) => (await import('./binary.ts')).binaryCommand(input),
  },
];
