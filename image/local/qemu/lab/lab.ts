/**
 * Several machines of one image on a private switch. All their files are in one directory. A temporary
 * directory is removed when the lab closes. Even if the lab is never closed, the machines' processes end when
 * this process ends.
 */
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import type { BootImage } from '../machine/image.ts';
import { Machine, type MachineOptions } from '../machine/machine.ts';
import { MachineError } from '../machine/machine-error.ts';
import { VirtualSwitch } from '../switch/virtual-switch.ts';
import { type Gateway, type GatewayOptions, openGateway } from './gateway.ts';

export interface LabOptions {
  /** For all machines that have none of their own. */
  readonly firmwareStrings?: readonly string[];
  readonly image: BootImage;
  /**
   * The directory for disks and logs of consoles. If it is given, `close` keeps it. Default: a temporary
   * directory, which `close` removes unless `keepFiles` is true.
   */
  readonly directory?: string;
  /** The machines in `directory` are from an earlier run that has ended, and are used again. */
  readonly isResumed?: boolean;
  readonly direct?: boolean;
  readonly memoryMebibytes?: number;
}

/**
 * By default, a machine boots the lab's image, and its disk has just enough room for containers. With
 * `forwardedPort`, the machine is connected to a network of its own instead of the switch.
 */
export type AddMachineOptions = Partial<
  Omit<MachineOptions, 'name' | 'directory' | 'direct' | 'networkSocket' | 'ownNetwork' | 'macAddress'>
>;

/** Enough memory for an idle member. */
export const defaultMemoryMebibytes = 512;

/** The size of a machine's disk: the image, and room for data. */
function diskBytesFor({ sizeBytes }: { readonly sizeBytes: number }): number {
  return Math.max(2 * 1024 ** 3, sizeBytes + 1.25 * 1024 ** 3);
}

export class Lab {
  readonly directory: string;
  readonly virtualSwitch: VirtualSwitch;
  readonly #options: LabOptions;
  readonly #machines: Machine[] = [];
  #gateway: Gateway | null = null;

  private constructor(options: LabOptions, directory: string) {
    this.directory = directory;
    this.#options = options;
    this.virtualSwitch = new VirtualSwitch({ directory });
  }

  /** Throws `MachineError`. */
  static open(options: LabOptions): Lab {
    return new Lab(options, openDirectory(options));
  }

  get machines(): readonly Machine[] {
    return this.#machines;
  }

  /**
   * Adds a machine and leaves it off. By default, it is connected to the switch, and its disk has the image
   * and no data yet. The machines are called n1, n2, …
   */
  async addMachine({ image, ...more }: AddMachineOptions = {}): Promise<Machine> {
    const number = this.#machines.length + 1;
    const name = `n${number}`;
    const machine = await Machine.create({
      name,
      directory: this.directory,
      image: image ?? this.#options.image,
      memoryMebibytes: this.#options.memoryMebibytes ?? defaultMemoryMebibytes,
      diskBytes: diskBytesFor(image ?? this.#options.image),
      firmwareStrings: this.#options.firmwareStrings ?? [],
      ...more,
      direct: this.#options.direct ?? false,
      networkSocket: more.forwardedPort === undefined ? await this.virtualSwitch.addPort(name) : null,
      ownNetwork: more.forwardedPort !== undefined,
      // A locally administered address in the range that QEMU uses.
      macAddress: `52:54:00:00:00:${number.toString(16).padStart(2, '0')}`,
    });
    this.#machines.push(machine);
    return machine;
  }

  /**
   * Adds a router to the switch. Call this before the machines are switched on. They then get addresses by
   * DHCP, and `count` of them can be reached from the host. Machines on the switch also find each other
   * without a router. `webPort` is a port of the host that the machines reach at http://10.77.0.2/. Rejects
   * with `MachineError`.
   */
  async addGateway(
    count: number,
    webPort: number | null = null,
    options: GatewayOptions = {},
  ): Promise<Gateway> {
    // QEMU would send multicast DNS on to the host's network, where the machines could find the real cluster.
    const socket = await this.virtualSwitch.addPort('router', { getsMulticast: false });
    this.#gateway = await openGateway(socket, count, webPort, options);
    return this.#gateway;
  }

  /** Adds several machines and switches them on. */
  async startMachines(count: number, options: AddMachineOptions = {}): Promise<readonly Machine[]> {
    const added: Machine[] = [];
    for (let i = 0; i < count; i += 1) added.push(await this.addMachine(options));
    await Promise.all(added.map((machine) => machine.powerOn()));
    return added;
  }

  /** Returns every machine's command line and the last lines of its console. */
  report(): string {
    return this.#machines.map((machine) => machine.report()).join('\n\n');
  }

  /** Cuts the power of all machines and removes temporary files. `keepFiles` keeps them for inspection. */
  async close({ keepFiles = false }: { readonly keepFiles?: boolean } = {}): Promise<void> {
    await Promise.all([...this.#machines.map((machine) => machine.close()), this.#gateway?.close()]);
    await this.virtualSwitch.close();
    if (this.#options.directory === undefined && !keepFiles) {
      rmSync(this.directory, { recursive: true, force: true });
    }
  }
}

function openDirectory({ directory: wanted, isResumed }: LabOptions): string {
  // The path is short, because the path of a Unix socket in this directory is limited to 107 bytes.
  if (wanted === undefined) return mkdtempSync(path.join(tmpdir(), 'trivet-'));
  const directory = path.resolve(wanted);
  if (isResumed) {
    // A run that was killed has left its sockets.
    for (const name of readdirSync(directory))
      if (/^(n\d+|router)\.(net|sock)$/.test(name)) rmSync(path.join(directory, name));
  } else if (existsSync(path.join(directory, 'n1.qcow2'))) {
    throw new MachineError(
      'diskFailed',
      `${wanted} holds the machines of an earlier run: remove it, or name another directory.`,
    );
  }
  try {
    mkdirSync(directory, { recursive: true });
  } catch (cause) {
    throw new MachineError('diskFailed', `${wanted} cannot be made: ${(cause as Error).message}`, { cause });
  }
  return directory;
}
