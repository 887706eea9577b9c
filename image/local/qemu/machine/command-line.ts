/** Builds QEMU's command line from the description of a machine. Pure. */
import type { Accelerator } from './accelerator.ts';
import type { Board } from './board.ts';

/** The port on which a device listens for peers and operators. */
const defaultPeerPort = 7443;

/** File descriptors that QEMU inherits: its control channel and the agent's console. */
export const controlDescriptor = 3;
export const adminDescriptor = 4;

export type BootWay =
  /** Like a real machine: firmware, boot loader, kernel image. */
  | {
      readonly kind: 'firmware';
      readonly codeFile: string;
      readonly variablesFile: string;
      /** Only the firmware, in system management mode, may write its variables. Secure Boot requires this. */
      readonly protectsVariables?: boolean;
    }
  /** QEMU's own SeaBIOS. */
  | { readonly kind: 'bios' }
  /** u-boot instead of UEFI firmware, as on a Raspberry Pi. */
  | { readonly kind: 'u-boot'; readonly file: string }
  /** QEMU loads the kernel itself. This is faster, but skips the boot loader and boot counting. */
  | {
      readonly kind: 'direct';
      readonly kernelFile: string;
      readonly initrdFile: string;
      readonly commandLine: string;
    };

export type DiskBus = 'virtio' | 'sd-card' | 'nvme' | 'sata';

/** The options that a `Machine` passes on to QEMU unchanged. */
export interface Hardware {
  /** The name of the machine and of its files. */
  readonly name: string;
  readonly memoryMebibytes: number;
  /** Raw disks that are attached after the machine's own disk, in this order. */
  readonly extraDiskFiles?: readonly string[];
  /** How the disk is attached. Default: a virtio disk. The size of an SD card must be a power of two. */
  readonly diskBus?: DiskBus;
  /** QEMU exits instead of restarting the machine, so that its disk can be read. See `untilRestart`. */
  readonly endsAtRestart?: boolean;
  /** The path of the socket of a port on the switch. Null: the machine is not connected to a switch. */
  readonly networkSocket: string | null;
  /**
   * Without `networkSocket`: connect the machine to a network inside QEMU, which assigns an address by DHCP
   * and has no connection to other networks. Default: no network card.
   */
  readonly ownNetwork?: boolean;
  /** With `ownNetwork`: this port of the host's loopback is forwarded to the machine's peer port. */
  readonly forwardedPort?: number;
  readonly macAddress: string;
  /** Strings in the firmware's table (SMBIOS type 11), such as `io.systemd.credential:NAME=VALUE`. */
  readonly firmwareStrings?: readonly string[];
  /** Adds an empty PCIe slot, whose bus is `hotPlugBus`, for `plugDisk`. */
  readonly hasHotPlugSlot?: boolean;
}

export interface QemuOptions extends Hardware {
  readonly board: Pick<Board, 'machine' | 'processor' | 'tpmDevice'>;
  readonly accelerator: Accelerator;
  /** The memory of the host. Default: so little that the emulator gets its smallest cache. */
  readonly hostMemoryBytes?: number;
  readonly diskFile: string;
  /**
   * The file in which every write and flush of the guest is recorded, in addition to its effect on the disk.
   * Null: nothing is recorded.
   */
  readonly writeLogFile: string | null;
  /** Further arguments of QEMU, for devices that only one test needs. */
  readonly extraArguments?: readonly string[];
  /** Use the watchdog of q35's chipset, and add no i6300esb. */
  readonly usesChipsetWatchdog?: boolean;
  readonly boot: BootWay;
  /** The start time of the machine's clock, in UTC: `2026-01-01T00:00:00`. Default: the host's time. */
  readonly clock?: string;
  /** The socket of the machine's TPM. Without one the machine has no TPM. */
  readonly tpmSocket?: string | null;
}

export const hotPlugBus = 'hot-plug';

/**
 * Switches off the merging of requests. The driver that records writes adds a buffer to each request, but a
 * merged request may already have the highest possible number of buffers.
 */
const unmerged = ',request-merging=off';

/**
 * Returns the size of the emulator's cache of translated code. QEMU empties the whole cache when it is full.
 * With 128 MiB, this happens so often that a container needs twice as long to start. The cache takes host
 * memory only as it fills.
 */
function translationCacheMebibytes(hostMemoryBytes = 0): number {
  return Math.min(1024, Math.max(128, Math.floor(hostMemoryBytes / 2 ** 20 / 16)));
}

/**
 * Returns the options that the kernel of an emulated machine gets in addition to the image's own. QEMU 7
 * translates a program again for each address at which it is loaded, and gets slower with each copy. So
 * programs are not loaded at random addresses.
 */
function kernelOptionsOf({ accelerator }: QemuOptions): readonly string[] {
  return accelerator === 'kvm' ? [] : ['norandmaps'];
}

/** systemd-stub reads only the first string with this start. */
const stubPrefix = 'io.systemd.stub.kernel-cmdline-extra=';

function firmwareStringsOf(options: QemuOptions): readonly string[] {
  const { forStub = [], others = [] } = Object.groupBy(options.firmwareStrings ?? [], (text) =>
    text.startsWith(stubPrefix) ? 'forStub' : 'others',
  );
  const kernelOptions = [
    ...forStub.map((text) => text.slice(stubPrefix.length)),
    ...(options.boot.kind === 'firmware' ? kernelOptionsOf(options) : []),
  ];
  return kernelOptions.length === 0 ? others : [...others, stubPrefix + kernelOptions.join(' ')];
}

export function qemuArguments(options: QemuOptions): string[] {
  const cache = translationCacheMebibytes(options.hostMemoryBytes);
  const accelerator = options.accelerator === 'kvm' ? 'kvm' : `tcg,thread=multi,tb-size=${cache}`;
  return [
    '-name',
    options.name,
    '-M',
    `${options.board.machine}${isProtected(options.boot) ? ',smm=on' : ''}`,
    '-accel',
    accelerator,
    '-cpu',
    options.accelerator === 'kvm' ? 'max' : options.board.processor,
    '-smp',
    '1',
    '-m',
    String(options.memoryMebibytes),
    '-rtc',
    `base=${options.clock ?? 'utc'}`,
    ...firmwareStringsOf(options).flatMap((text) => ['-smbios', `type=11,value=${escapeValue(text)}`]),
    '-nodefaults',
    '-no-user-config',
    '-display',
    'none',
    '-device',
    'virtio-rng-pci',
    // A watchdog. It restarts the machine when the machine hangs, if the kernel has a driver for this
    // watchdog.
    ...(options.usesChipsetWatchdog ? ['-global', 'ICH9-LPC.noreboot=off'] : ['-device', 'i6300esb']),
    '-action',
    'watchdog=reset',
    ...(options.endsAtRestart ? ['-action', 'reboot=shutdown'] : []),
    ...bootArguments(options.boot, kernelOptionsOf(options)),
    ...tpmArguments(options),
    ...diskArguments(options),
    ...diskDevice(options),
    ...extraDiskArguments(options.extraDiskFiles ?? []),
    ...networkArguments(options),
    ...(options.hasHotPlugSlot ? ['-device', `pcie-root-port,id=${hotPlugBus},chassis=1`] : []),
    '-chardev',
    'stdio,id=console,signal=off',
    '-serial',
    'chardev:console',
    '-chardev',
    `socket,id=control,fd=${controlDescriptor}`,
    '-mon',
    'chardev=control,mode=control',
    '-device',
    // QEMU polls two descriptors for each possible port whenever it wakes up, and its default is 31 ports.
    'virtio-serial-pci,max_ports=9',
    '-chardev',
    `socket,id=admin,fd=${adminDescriptor}`,
    '-device',
    // UEFI firmware would read requests as keys for the boot menu, but it supports only the ports 0 to 7.
    'virtconsole,chardev=admin,nr=8',
    ...(options.extraArguments ?? []),
  ];
}

function bootArguments(boot: BootWay, kernelOptions: readonly string[]): string[] {
  if (boot.kind === 'direct') {
    const commandLine = [boot.commandLine, ...kernelOptions].join(' ');
    return ['-kernel', boot.kernelFile, '-initrd', boot.initrdFile, '-append', commandLine];
  }
  if (boot.kind === 'bios') return [];
  if (boot.kind === 'u-boot') return ['-bios', boot.file];
  const flash = (unit: number, file: string, more: string): string =>
    `if=pflash,unit=${unit},format=raw${more},file=${escapeValue(file)}`;
  return [
    '-drive',
    flash(0, boot.codeFile, ',readonly=on'),
    '-drive',
    flash(1, boot.variablesFile, ''),
    ...(isProtected(boot) ? ['-global', 'driver=cfi.pflash01,property=secure,value=on'] : []),
  ];
}

function tpmArguments({ tpmSocket, board }: QemuOptions): string[] {
  if (!tpmSocket) return [];
  return [
    '-chardev',
    `socket,id=tpm-process,path=${escapeValue(tpmSocket)}`,
    '-tpmdev',
    'emulator,id=tpm,chardev=tpm-process',
    '-device',
    `${board.tpmDevice},tpmdev=tpm`,
  ];
}

function isProtected(boot: BootWay): boolean {
  return boot.kind === 'firmware' && boot.protectsVariables === true;
}

function diskArguments({ diskFile, writeLogFile }: QemuOptions): string[] {
  if (writeLogFile === null) {
    // Flushed data must survive when QEMU is killed, as it would survive a power cut on a real disk.
    return ['-drive', `if=none,id=disk,format=qcow2,cache=writeback,file=${escapeValue(diskFile)}`];
  }
  // QEMU need not flush these files. Only the log is read later, and when QEMU is killed, the host's page
  // cache still has its data.
  const file = (name: string): string => `driver=file,cache.no-flush=on,filename=${escapeValue(name)}`;
  return [
    '-blockdev',
    `node-name=overlay-file,${file(diskFile)}`,
    '-blockdev',
    'node-name=overlay,driver=qcow2,cache.no-flush=on,file=overlay-file',
    '-blockdev',
    `node-name=writes,${file(writeLogFile)}`,
    '-blockdev',
    'node-name=disk,driver=blklogwrites,file=overlay,log=writes',
  ];
}

function diskDevice({ diskBus, writeLogFile }: QemuOptions): string[] {
  if (diskBus === 'sd-card') return ['-device', 'sdhci-pci', '-device', 'sd-card,drive=disk'];
  if (diskBus === 'nvme') return ['-device', 'nvme,drive=disk,serial=disk,bootindex=1'];
  if (diskBus === 'sata') return ['-device', 'ide-hd,drive=disk,bus=ide.0,bootindex=1'];
  return ['-device', `virtio-blk-pci,drive=disk,bootindex=1${writeLogFile === null ? '' : unmerged}`];
}

function extraDiskArguments(files: readonly string[]): string[] {
  return files.flatMap((file, index) => [
    '-drive',
    `if=none,id=extra${index},format=raw,cache=writeback,file=${escapeValue(file)}`,
    '-device',
    `virtio-blk-pci,drive=extra${index},serial=extra${index}`,
  ]);
}

function networkArguments({ networkSocket, ownNetwork, forwardedPort, macAddress }: QemuOptions): string[] {
  if (networkSocket === null && !ownNetwork) return [];
  const forwarded =
    forwardedPort === undefined ? '' : `,hostfwd=tcp:127.0.0.1:${forwardedPort}-:${defaultPeerPort}`;
  const backend =
    networkSocket === null
      ? `user,id=net,restrict=on${forwarded}`
      : `stream,id=net,server=off,addr.type=unix,addr.path=${escapeValue(networkSocket)}`;
  return [
    '-netdev',
    backend,
    // Without the card's boot ROM, the firmware does not try to boot from the network.
    '-device',
    `virtio-net-pci,netdev=net,mac=${macAddress},romfile=`,
  ];
}

/** Doubles the commas in a value, because commas separate QEMU's options. */
export function escapeValue(value: string): string {
  return value.replaceAll(',', ',,');
}

/**
 * Formats the command for pasting into a shell. The pasted command lacks only the file descriptors that QEMU
 * inherits.
 */
export function formatCommand(program: string, programArguments: readonly string[]): string {
  return [program, ...programArguments].map(quoteForShell).join(' ');
}

export function quoteForShell(word: string): string {
  return /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;
}
