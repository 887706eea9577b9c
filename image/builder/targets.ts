/**
 * The differences between the platforms on which images run, in one table. The stages of a build read the
 * fields of a `Target`, and do not compare target names. The kernel modules of each target are listed in
 * `root/modules.txt` and `root/initrd/modules.txt`.
 */

import { basicDataType } from '../../runtime/base/formats/gpt/layout.ts';
import type { Architecture, ArchitectureName } from '../base/architecture.ts';

export interface Target {
  readonly name: TargetName;
  readonly architectures: readonly ArchitectureName[];
  /** The boot loader, which starts the kernel image and counts the boot attempts of a new version. */
  readonly bootChain: BootChain;
  readonly kernelFlavour: KernelFlavour;
  /** Set if only the kernel of Debian's backports has the drivers, or in a plan whose recipe asks for it. */
  readonly needsBackports?: true;
  /** A warning that every build for this target prints. */
  readonly warning?: string;
  /** Debian's archive areas in addition to `main`. */
  readonly components: readonly string[];
  /** Whether a recipe may name Wi-Fi networks. */
  readonly hasWifi: boolean;
  /** Whether machines of this target can have a TPM. A recipe can bind the data partition to the TPM. */
  readonly hasTpm: boolean;
  /** Debian packages that only the boot partition needs. */
  readonly bootPackages: readonly string[];
  /**
   * The partition type of the boot partition: the ESP's, or the one that the Raspberry Pi's firmware looks
   * for.
   */
  readonly bootPartitionType: string;
  /** The kernel's consoles. The last one becomes /dev/console. */
  consoles(architecture: Architecture): readonly string[];
  /** Options for the kernel's command line that these machines need. */
  readonly kernelWords: readonly string[];
  /** The default sizes in mebibytes. The boot partition must have room for three kernel images. */
  defaultSizes(architecture: Architecture): { readonly esp: number; readonly slot: number };
}

export type TargetName = 'cloud' | 'generic' | 'raspberry-pi' | 'raspberry-pi-5' | 'linux';
/** With `pi-firmware`, the firmware of a Raspberry Pi 5 starts the kernel without a boot loader. */
export type BootChain = 'systemd-boot' | 'u-boot' | 'pi-firmware';
/** `cloud` is Debian's small kernel for virtual machines, `full` has every driver. */
export type KernelFlavour = 'cloud' | 'full' | 'rt';

const efiSystemPartition = 'c12a7328-f81f-11d2-ba4b-00a0c93ec93b';

const table: Readonly<Record<TargetName, Target>> = {
  cloud: {
    name: 'cloud',
    architectures: ['x86_64', 'arm64'],
    bootChain: 'systemd-boot',
    kernelFlavour: 'cloud',
    components: [],
    hasWifi: false,
    hasTpm: true,
    bootPackages: ['systemd-boot-efi'],
    bootPartitionType: efiSystemPartition,
    consoles: (architecture) => ['tty0', ...architecture.otherConsoles, architecture.console],
    // A network disk can stall for minutes and then continue. AWS recommends the highest timeout, so that the
    // kernel waits.
    kernelWords: ['nvme_core.io_timeout=4294967295'],
    // The arm64 kernel is not compressed, so the boot partition must be larger.
    defaultSizes: (architecture) => ({ esp: architecture.name === 'arm64' ? 128 : 96, slot: 192 }),
  },
  generic: {
    name: 'generic',
    architectures: ['x86_64', 'arm64'],
    bootChain: 'systemd-boot',
    kernelFlavour: 'full',
    components: [],
    hasWifi: true,
    hasTpm: true,
    bootPackages: ['systemd-boot-efi'],
    bootPartitionType: efiSystemPartition,
    consoles: (architecture) => [...architecture.otherConsoles, architecture.console, 'tty0'],
    kernelWords: [],
    defaultSizes: (architecture) => ({ esp: architecture.name === 'arm64' ? 160 : 96, slot: 256 }),
  },
  'raspberry-pi': {
    name: 'raspberry-pi',
    architectures: ['arm64'],
    bootChain: 'u-boot',
    kernelFlavour: 'full',
    components: ['non-free-firmware'],
    hasWifi: true,
    hasTpm: false,
    bootPackages: ['systemd-boot-efi', 'raspi-firmware', 'u-boot-rpi'],
    // Some boot ROMs of the Raspberry Pi 4 do not accept the ESP's type.
    bootPartitionType: basicDataType,
    // The serial port is ttyS1 on some boards and ttyAMA0 on others, so name both.
    consoles: () => ['ttyS1,115200', 'ttyAMA0,115200', 'tty0'],
    // The bytes of a slow HAT can look like a break and a SysRq key, which could switch the board off.
    kernelWords: ['sysctl.kernel.sysrq=0'],
    defaultSizes: () => ({ esp: 192, slot: 256 }),
  },
  'raspberry-pi-5': {
    name: 'raspberry-pi-5',
    architectures: ['arm64'],
    bootChain: 'pi-firmware',
    kernelFlavour: 'full',
    needsBackports: true,
    warning:
      'the target raspberry-pi-5 is untested on hardware, and its kernel cannot control the fan: read docs/raspberry-pi.md#limits-of-the-pi-5 before you rely on it',
    components: [],
    hasWifi: true,
    hasTpm: false,
    bootPackages: ['systemd-boot-efi'],
    bootPartitionType: basicDataType,
    // The debug connector. ttyAMA0 cannot be named too, because a driver has only one console.
    consoles: () => ['ttyAMA10,115200', 'tty0'],
    kernelWords: [],
    // Each slot has its kernel twice: in the kernel image, and unpacked.
    defaultSizes: () => ({ esp: 384, slot: 256 }),
  },
  // A package has no kernel and no partitions. Its slots are files, with systemd-boot's counters.
  linux: {
    name: 'linux',
    architectures: ['x86_64', 'arm64'],
    bootChain: 'systemd-boot',
    kernelFlavour: 'cloud',
    components: [],
    hasWifi: false,
    hasTpm: false,
    bootPackages: [],
    bootPartitionType: efiSystemPartition,
    consoles: () => [],
    kernelWords: [],
    defaultSizes: () => ({ esp: 0, slot: 0 }),
  },
};

export const targetNames = Object.keys(table) as readonly TargetName[];

export function targetOf(name: TargetName): Target {
  return table[name];
}
