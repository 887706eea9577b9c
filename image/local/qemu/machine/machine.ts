/**
 * A virtual machine with a power button. It consists of a QEMU process, a disk that persists from one
 * power-on to the next, a log of its console, and a connection to the agent inside.
 */

import { type ChildProcess, spawn } from 'node:child_process';
import { constants, copyFileSync, statSync, writeFileSync } from 'node:fs';
import { totalmem } from 'node:os';
import path from 'node:path';
import type { Duplex, Readable } from 'node:stream';
import { connectAdmin } from '../../../../runtime/admin/client.ts';
import type { AdminArguments, AdminMethod, AdminResult } from '../../../../runtime/admin/methods.ts';
import { within } from '../../../../runtime/base/within.ts';
import { openCache } from '../../../base/cache/cache.ts';
import { acceleratorFor, detectAccelerator } from './accelerator.ts';
import { AdminRelay } from './admin-relay.ts';
import { type Board, boardOf } from './board.ts';
import {
  adminDescriptor,
  type BootWay,
  controlDescriptor,
  formatCommand,
  type Hardware,
  hotPlugBus,
  type QemuOptions,
  qemuArguments,
} from './command-line.ts';
import { ConsoleLog } from './console-log.ts';
import { provideEmulatedUBoot, provideFirmware } from './firmware.ts';
import type { BootImage } from './image.ts';
import { MachineError } from './machine-error.ts';
import { OwnTime } from './own-time.ts';
import { createOverlay, requirePrograms } from './programs.ts';
import { QmpClient } from './qmp.ts';
import { incomingArguments, type SavedMachine, untilMemoryIsRead, writeMemory } from './saved-machine.ts';
import { startTpm, type Tpm } from './tpm.ts';

export interface MachineOptions extends Hardware {
  /** The directory for its disk, console and sockets. */
  readonly directory: string;
  readonly image: BootImage;
  readonly diskBytes: number;
  /**
   * The disk starts as a copy of this file. The file is the disk of another machine with the same image.
   * Either that machine must be off, or the file must have been written by `save`.
   */
  readonly copyOfDisk?: string;
  /** The machine's disk is in `directory` already. */
  readonly keepsDisk?: boolean;
  /**
   * The file in which `save` has stored the memory of another machine. The first power-on resumes from this
   * memory. This needs the disk that was saved together with the memory, and the same devices.
   */
  readonly savedMemory?: string;
  /** QEMU loads the kernel itself, without firmware and boot loader. */
  readonly direct: boolean;
  /** The firmware is a BIOS instead of UEFI. */
  readonly hasBios?: boolean;
  /** Record every write and flush in `writeLogFile`, in addition to its effect on the disk. */
  readonly recordsWrites?: boolean;
  /** The firmware's variables at its first start. Default: empty variables. */
  readonly firmwareVariablesFile?: string;
  /**
   * Firmware with Secure Boot. The variables start as a copy of `variablesFile`. Null: the firmware has no
   * keys and is in setup mode, so it accepts new keys.
   */
  readonly secureBoot?: { readonly variablesFile: string | null };
  /**
   * The directory with the state of the machine's TPM. An empty directory is a new TPM. Default: the machine
   * has no TPM.
   */
  readonly tpmDirectory?: string;
}

/** Options that can differ from one power-on to the next. They replace the machine's own. */
export type PowerOnOptions = Pick<QemuOptions, 'extraArguments' | 'usesChipsetWatchdog' | 'clock'> &
  Partial<Pick<MachineOptions, 'macAddress' | 'extraDiskFiles' | 'tpmDirectory' | 'direct'>>;

const powerOffLimitMilliseconds = 120_000;
/** The default time limit for an answer of the agent. systemd restarts an agent that hangs for this long. */
const requestLimitMilliseconds = 60_000;
/** The time between two checks of a time limit. */
const limitCheckMilliseconds = 500;
const consoleTailLines = 40;
/** The axes of QEMU's tablets run from 0 to 0x7fff. */
const tabletMiddle = 0x4000;

interface Running {
  readonly process: ChildProcess;
  readonly control: QmpClient;
  readonly ended: Promise<void>;
}

export class Machine {
  readonly name: string;
  readonly console: ConsoleLog;
  readonly #options: MachineOptions;
  readonly #relay: AdminRelay;
  readonly #board: Board;
  /** The saved memory from which the next power-on continues. */
  #savedMemory: string | null;
  #command = '';
  #exitCode: number | null = null;
  #running: Running | null = null;
  /**
   * The reason why the process is expected to end. If the process ends while this is null, it has crashed.
   */
  #expectedEnd: string | null = null;

  private constructor(options: MachineOptions) {
    this.name = options.name;
    this.#options = options;
    this.#savedMemory = options.savedMemory ?? null;
    this.#board = boardOf(options.image.architecture);
    this.console = new ConsoleLog(path.join(options.directory, `${options.name}.console`));
    this.#relay = new AdminRelay(path.join(options.directory, `${options.name}.sock`));
  }

  /**
   * Creates a machine, which is switched off. Without `copyOfDisk`, its disk has the image and no data yet.
   * Rejects with `MachineError`.
   */
  static async create(options: MachineOptions): Promise<Machine> {
    // QEMU has nothing like the firmware of a Raspberry Pi 5.
    if (options.image.bootChain === 'pi-firmware' && !options.direct)
      return Machine.create({ ...options, direct: true });
    requirePrograms(boardOf(options.image.architecture), options.tpmDirectory !== undefined);
    if (options.direct && options.image.direct === null) {
      throw new MachineError(
        'badImage',
        `${options.image.file} cannot be booted directly: there is no build.json beside it that names kernel, initrd and command line.`,
      );
    }
    const machine = new Machine(options);
    try {
      await machine.#relay.listen();
      if (options.copyOfDisk !== undefined) copyFileSync(options.copyOfDisk, machine.#file('qcow2'));
      else if (!options.keepsDisk) {
        await createOverlay({
          imageFile: options.image.file,
          overlayFile: machine.#file('qcow2'),
          sizeBytes: Math.max(options.diskBytes, options.image.sizeBytes),
        });
      }
      if (options.recordsWrites) writeFileSync(machine.writeLogFile, '');
      await machine.#bootWay(options.direct);
    } catch (error) {
      await machine.close();
      throw error;
    }
    return machine;
  }

  /** The disk in QEMU's own format. Do not change it while the machine runs. */
  get diskFile(): string {
    return this.#file('qcow2');
  }

  get isRunning(): boolean {
    return this.#running !== null;
  }

  get writeLogFile(): string {
    return this.#file('writes');
  }

  /** The file with the firmware's variables, including the keys of Secure Boot. */
  get firmwareVariablesFile(): string {
    return this.#file('vars');
  }

  /** The socket for `trivet status --socket` and other commands to the agent. */
  get adminSocket(): string {
    return this.#relay.socketPath;
  }

  /** True if QEMU has ended by itself after the machine was switched on. */
  get hasCrashed(): boolean {
    return this.#running === null && this.#command !== '' && this.#expectedEnd === null;
  }

  /** Like `hasCrashed`, but false if the guest has switched itself off. */
  get hasFailed(): boolean {
    return this.hasCrashed && this.#exitCode !== 0;
  }

  /**
   * Resolves when QEMU has started the machine. Does not wait for the boot to finish. A machine with
   * `savedMemory` is paused until `resume` is called. Rejects with `MachineError`.
   */
  async powerOn(options: PowerOnOptions = {}): Promise<void> {
    if (this.#running) return;
    const savedMemory = this.#savedMemory;
    this.#savedMemory = null;
    const boot = await this.#bootWay(options.direct ?? this.#options.direct);
    const tpmDirectory = options.tpmDirectory ?? this.#options.tpmDirectory;
    const tpm = tpmDirectory === undefined ? null : await startTpm(tpmDirectory, this.#file('tpm'));
    const qemu = qemuArguments({
      ...this.#options,
      ...options,
      board: this.#board,
      hostMemoryBytes: totalmem(),
      accelerator: acceleratorFor(this.#board, await detectAccelerator()),
      diskFile: this.#file('qcow2'),
      boot,
      writeLogFile: this.#options.recordsWrites ? this.writeLogFile : null,
      tpmSocket: tpm?.socket ?? null,
    });
    if (savedMemory !== null) qemu.push(...incomingArguments(savedMemory));
    this.#command = formatCommand(this.#board.program, qemu);
    this.#expectedEnd = null;
    this.console.powerOn();
    const running = this.#spawn(qemu, tpm);
    this.#running = running;
    try {
      await running.control.ready();
      if (savedMemory !== null) await untilMemoryIsRead(running.control);
    } catch (cause) {
      await this.cutPower();
      throw new MachineError('startFailed', `${this.name} did not start.\n${this.report()}`, { cause });
    }
  }

  /** Attaches a raw disk read-only, until the machine is switched off. Needs `hasHotPlugSlot`. */
  async plugDisk(filename: string): Promise<void> {
    const control = this.#running?.control;
    if (!control) throw new MachineError('diskFailed', `${this.name} is off: no disk can be plugged in.`);
    const drive = 'plugged';
    await control.execute('blockdev-add', {
      driver: 'file',
      filename,
      'node-name': drive,
      'read-only': true,
    });
    await control.execute('device_add', { driver: 'virtio-blk-pci', drive, bus: hotPlugBus });
  }

  /** Plugs in a device, which is described by its properties in QEMU. */
  async plug(device: { readonly driver: string; readonly id: string }): Promise<void> {
    await this.#running?.control.execute('device_add', device);
  }

  async unplug(id: string): Promise<void> {
    await this.#running?.control.execute('device_del', { id });
  }

  /** Plugs in or pulls a network cable. The first card's `netdev` is `net`. */
  async setLink(netdev: string, isUp: boolean): Promise<void> {
    await this.#running?.control.execute('set_link', { name: netdev, up: isUp });
  }

  /** Stops the machine's processor and clock. */
  async pause(): Promise<void> {
    await this.#running?.control.execute('stop');
  }

  async resume(): Promise<void> {
    await this.#running?.control.execute('cont');
  }

  /**
   * Saves the memory and the disk of a paused machine in the directory. The machine stays paused. Rejects
   * with `MachineError`.
   */
  async save(directory: string): Promise<SavedMachine> {
    const running = this.#running;
    if (!running || this.#options.tpmDirectory !== undefined || this.#options.recordsWrites)
      throw new MachineError(
        'startFailed',
        `${this.name} cannot be saved: it is off, has a TPM, or records its writes.`,
      );
    const at = (extension: string): string => path.join(directory, `${this.name}.${extension}`);
    await writeMemory(running.control, at('memory'));
    copyFileSync(this.diskFile, at('qcow2'), constants.COPYFILE_FICLONE);
    return { savedMemory: at('memory'), copyOfDisk: at('qcow2') };
  }

  /** Cuts the power: kills the QEMU process. Data that the guest has not flushed can be lost. */
  async cutPower(): Promise<void> {
    const running = this.#running;
    if (!running) return;
    this.#expectedEnd ??= 'power cut';
    running.process.kill('SIGKILL');
    await running.ended;
  }

  /** Presses the power button and waits until the machine has shut down. Rejects with `MachineError`. */
  async powerOff(): Promise<void> {
    const running = this.#running;
    if (!running) return;
    this.#expectedEnd = 'power off';
    await running.control.execute('system_powerdown');
    await this.#untilEnded(running, powerOffLimitMilliseconds, 'shut down');
  }

  /**
   * Waits until a machine with `endsAtRestart` has requested a restart and is off. Rejects with
   * `MachineError`.
   */
  async untilRestart(limitMilliseconds: number): Promise<void> {
    const running = this.#running;
    if (!running) return;
    this.#expectedEnd = 'restart';
    await this.#untilEnded(running, limitMilliseconds, 'restart');
  }

  /** The limit is measured with `OwnTime`, so that an overloaded host does not shorten it. */
  async #untilEnded({ ended }: Running, limitMilliseconds: number, action: string): Promise<void> {
    const time = new OwnTime();
    while ((await within(limitCheckMilliseconds, ended)) === null) {
      if (time.seconds() * 1000 < limitMilliseconds) continue;
      this.#expectedEnd = null;
      throw new MachineError('timeout', `${this.name} did not ${action}.\n${this.report()}`);
    }
  }

  /** Presses a key of the keyboard. QEMU's names for keys are `spc`, `down`, `ret` and so on. */
  async pressKey(name: string): Promise<void> {
    await this.#running?.control.execute('send-key', { keys: [{ type: 'qcode', data: name }] });
  }

  /** Clicks in the middle of the screen. The machine needs a tablet, such as `usb-tablet`. */
  async click(): Promise<void> {
    const send = (...events: object[]) => this.#running?.control.execute('input-send-event', { events });
    await send(...['x', 'y'].map((axis) => ({ type: 'abs', data: { axis, value: tabletMiddle } })));
    for (const down of [true, false]) await send({ type: 'btn', data: { button: 'left', down } });
  }

  /** Saves a picture of the screen. The machine needs a graphics card, such as `virtio-vga`. */
  async saveScreen(filename: string, format: 'png' | 'ppm'): Promise<void> {
    await this.#running?.control.execute('screendump', { filename, format });
  }

  /** Makes the disk as slow to write as a bad card, until the machine is switched off. */
  async limitWrites(bytesPerSecond: number): Promise<void> {
    const unlimited = { bps: 0, bps_rd: 0, iops: 0, iops_rd: 0, iops_wr: 0 };
    const limits = { device: 'disk', bps_wr: bytesPerSecond, ...unlimited };
    await this.#running?.control.execute('block_set_io_throttle', limits);
  }

  /** Presses the reset button. */
  async reset(): Promise<void> {
    await this.#running?.control.execute('system_reset');
  }

  /**
   * Sends a request to the agent. Rejects with `AdminError`, for example if the agent has not started yet.
   */
  async request<Method extends AdminMethod>(
    method: Method,
    ...[params, timeoutMilliseconds = requestLimitMilliseconds]: AdminArguments<Method, number>
  ): Promise<AdminResult<Method>> {
    const client = await connectAdmin(this.adminSocket);
    try {
      return (await client.requestUnchecked(method, params, { timeoutMilliseconds })) as AdminResult<Method>;
    } finally {
      client.close();
    }
  }

  /** Returns the command line and the end of the console, which help a person to understand a failure. */
  report(): string {
    const state = this.#running ? 'running' : 'off';
    return [
      `machine ${this.name} (${state}); whole console: ${this.console.file}`,
      this.#command,
      this.console.tail(consoleTailLines).replace(/^/gm, `${this.name} | `),
    ].join('\n');
  }

  /** Cuts the power and releases everything except the files. */
  async close(): Promise<void> {
    await this.cutPower();
    await this.#relay.close();
    this.console.close();
  }

  #file(extension: string): string {
    return path.join(this.#options.directory, `${this.name}.${extension}`);
  }

  /** Also provides the firmware, and creates the file with its variables. */
  async #bootWay(direct: boolean): Promise<BootWay> {
    const { image, secureBoot, hasBios, firmwareVariablesFile } = this.#options;
    if (direct && image.direct) return { kind: 'direct', ...image.direct };
    if (hasBios) return { kind: 'bios' };
    if (image.bootChain === 'u-boot')
      return { kind: 'u-boot', file: await provideEmulatedUBoot(openCache()) };
    const firmware = await provideFirmware(this.#board);
    const codeFile = secureBoot ? firmware.secureCode : firmware.code;
    if (codeFile === undefined)
      throw new MachineError(
        'missingProgram',
        'Secure Boot needs x86_64, and the firmware from a Debian mirror.',
      );
    const variablesFile = this.firmwareVariablesFile;
    const template = firmwareVariablesFile ?? secureBoot?.variablesFile ?? firmware.variables;
    // A kept machine may have run with the host's firmware, whose variables can have another size.
    if (statSync(variablesFile, { throwIfNoEntry: false })?.size !== statSync(firmware.variables).size)
      copyFileSync(template, variablesFile);
    return { kind: 'firmware', codeFile, variablesFile, protectsVariables: secureBoot !== undefined };
  }

  #spawn(qemu: readonly string[], tpm: Tpm | null): Running {
    // Start the process in its own session, so that Ctrl-C does not reach it. `setpriv` lets the kernel kill
    // QEMU when this process ends.
    const child = spawn('setpriv', ['--pdeathsig', 'KILL', this.#board.program, ...qemu], {
      detached: true,
      stdio: ['ignore', 'pipe', 'pipe', 'pipe', 'pipe'],
    });
    for (const stream of [child.stdout, child.stderr] as Readable[]) {
      stream.setEncoding('utf8').on('data', (text: string) => this.console.push(text));
    }
    this.#relay.attach(child.stdio[adminDescriptor] as Duplex);
    const ended = new Promise<void>((resolve) => {
      child.on('error', (error) => {
        this.console.push(`QEMU cannot be started: ${error.message}\n`);
        resolve();
      });
      child.on('close', (code, signal) => {
        this.#exitCode = code;
        this.console.powerOff(this.#expectedEnd ?? `QEMU ended by itself: ${signal ?? code}`);
        resolve();
      });
    }).then(async () => {
      await tpm?.stop();
      this.#running = null;
    });
    return { process: child, control: new QmpClient(child.stdio[controlDescriptor] as Duplex), ended };
  }
}
