/**
 * Adapts the image's systemd units to an ordinary Linux system. All units are derived from the image's units,
 * so that an installed node runs with the same protection as an appliance. These things differ:
 * - Programs are below /usr/local, and there is no busybox.
 * - There is no boot partition, and no configuration from a cloud or hypervisor.
 * - Messages go only to the journal, because the console belongs to the machine's user.
 * - The container engine has its own unit and its own data, so it can run beside the distribution's engine.
 *   Pure.
 */
import type { AddonUnit } from '../../components/declaration.ts';
import type { UnitName } from './packed-files.ts';
import { installPaths } from './paths.ts';

/** The programs of the container engine, by their absolute paths. */
export interface Engine {
  readonly containerd: string;
  /** crun or runc. */
  readonly runtime: string;
  /** Whether the programs come from the archive of `trivet binary --engine`. */
  readonly isOwn: boolean;
  /** Directories in which containerd looks for its shim first. */
  readonly path: string;
}

export interface OwnUnit {
  readonly name: string;
  readonly text: string;
  /** Null if this unit is started by another unit. */
  readonly wantedBy: 'multi-user.target' | 'sockets.target' | null;
  /** Whether an upgrade leaves the unit running. */
  readonly keepsRunning?: boolean;
  /** Whether the unit does a job and ends. An installation neither starts nor restarts it. */
  readonly isTask?: boolean;
}

type Change = readonly [pattern: string | RegExp, replacement: string];

/** The unit for the container engine. The distribution may have its own `containerd.service`. */
export const engineUnit = 'trivet-containerd.service';

const changesOfAll: readonly Change[] = [
  [/\/usr\/lib\/trivet\//g, `${installPaths.library}/`],
  [/\/var\/lib\/kubelet/g, installPaths.kubelet],
  [/journal\+console/g, 'journal'],
  // systemd before version 257 does not know "disconnected".
  ['PrivateTmp=disconnected', 'PrivateTmp=yes'],
];

const shell: Change = ['/usr/bin/busybox sh', '/bin/sh'];
const agent: readonly Change[] = [
  [/^After=.*$/m, 'After=network.target trivet-emulation.service'],
  [
    /^ExecStart=.*$/m,
    `ExecStart=${installPaths.program} agent --config ${installPaths.ownConfig} --over ${installPaths.config}`,
  ],
  [/^#.*\nImportCredential=.*\n/m, ''],
  // The agent must be able to write its configuration: the enrolment secret is removed from the file when the
  // machine has become a member.
  [/^#.*\nReadWritePaths=.*$/m, `ReadWritePaths=/var/log ${installPaths.configDirectory}`],
];

/** Returns a unit of the image, adapted to an ordinary Linux system. `engine` is null without containers. */
export function ownUnit(name: UnitName, text: string, engine: Engine | null): OwnUnit {
  switch (name) {
    case 'trivet.service':
      return make(name, text, agent, 'multi-user.target');
    case 'trivet-emulation.service':
      return make(name, text, [shell], 'multi-user.target');
    case 'trivet-containers.path':
      return make(name, text, [['containerd.service', engineUnit]], 'multi-user.target');
    case 'containerd.service':
      return make(engineUnit, text, changesOfEngine(engine), null);
    case 'trivet-helper.socket':
    case 'trivet-dns.socket':
      return make(name, text, [], 'sockets.target');
    case 'trivet-helper.service':
      return make(name, text, [], null);
  }
}

/** The same for the unit of an addon. */
export function ownAddonUnit({ name, wantedBy, install }: AddonUnit, text: string): OwnUnit {
  const { changes = [], keepsRunning = false } = install ?? {};
  return { ...make(name, text, changes, wantedBy), keepsRunning };
}

function changesOfEngine(engine: Engine | null): readonly Change[] {
  if (engine === null) throw new Error('The unit of the container engine needs its programs.');
  return [
    [/^RequiresMountsFor=.*$/m, `RequiresMountsFor=${installPaths.data}`],
    // Docker forbids forwarding to its containers only if it is the one that switches forwarding on.
    [/^After=.*$/m, '$& docker.service'],
    // The distribution applies its own sysctls. Applying them again could switch forwarding off.
    [/^#.*\nExecStartPre=-\S+systemd-sysctl\n/m, ''],
    shell,
    ['/usr/sbin/modprobe', '/sbin/modprobe'],
    [
      /^ExecStart=(\S+) \/usr\/bin\/containerd /m,
      `Environment=PATH=${engine.path}:/usr/sbin:/usr/bin:/sbin:/bin\nExecStart=/bin/sh $1 ${engine.containerd} `,
    ],
  ];
}

function make(
  name: string,
  text: string,
  changes: readonly Change[],
  wantedBy: OwnUnit['wantedBy'],
): OwnUnit {
  const changed = changes.reduce((now, change) => apply(now, change, name), text);
  const common = changesOfAll.reduce(
    (now, [pattern, replacement]) => now.replace(pattern, replacement),
    changed,
  );
  return hostUnit(name, common, wantedBy);
}

export function hostUnit(
  name: string,
  text: string,
  wantedBy: OwnUnit['wantedBy'] = 'multi-user.target',
): OwnUnit {
  const install = wantedBy === null ? '' : `\n[Install]\nWantedBy=${wantedBy}\n`;
  return { name, wantedBy, text: `# Written by "trivet install".\n${text}${install}` };
}

/**
 * Applies one change. Throws if the pattern is not found: then the image's unit has changed, and this file
 * must change too.
 */
function apply(text: string, [pattern, replacement]: Change, name: string): string {
  const changed = text.replace(pattern, replacement);
  if (changed === text)
    throw new Error(
      `${name} has no ${pattern} to replace: see runtime/machine/install/own-units.ts, or the addon's declaration.ts`,
    );
  return changed;
}
