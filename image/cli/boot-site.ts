/**
 * The running machines of `trivet boot`. Keeps their description for other commands current, and leads the
 * published ports to a machine that answers.
 */
import { statSync } from 'node:fs';
import path from 'node:path';
import { messageOf } from '../../runtime/base/message-of.ts';
import { listRunning } from '../../runtime/cli/clusters/running-clusters.ts';
import { type OperatorKey, readOperatorKey } from '../../runtime/cluster/operator/operator-key.ts';
import { sudoUser, type User } from '../base/process/sudo-user.ts';
import { ClusterWatch, type MachineView } from '../local/qemu/lab/cluster-watch.ts';
import { chooseEntrance } from '../local/qemu/lab/entrance.ts';
import type { Forward, Gateway } from '../local/qemu/lab/gateway.ts';
import type { Lab } from '../local/qemu/lab/lab.ts';
import type { Machine } from '../local/qemu/machine/machine.ts';
import { Announcement } from '../local/up/announcement.ts';
import { type PowerRequests, serveControl } from '../local/up/control-socket.ts';
import { lockClusters } from '../local/up/remove-cluster.ts';
import { findKubeconfig, forgetContext, useOwnState } from '../local/up/user-kubeconfig.ts';
import type { OpenPorts } from './boot-ports.ts';

export interface SiteParts {
  readonly lab: Lab;
  readonly gateway: Gateway;
  readonly published: OpenPorts;
  /** The directory with the key of the image's operator. */
  readonly keys: string;
  /** Starts a further machine with a blank disk. */
  readonly addMachine: (imageFile: string | null) => Promise<Machine>;
}

/** An answer costs an emulated machine much time, so it is not asked more often than this. */
const statusPauseMilliseconds = 2_000;

export class BootSite implements AsyncDisposable {
  readonly #parts: SiteParts;
  readonly #watch: ClusterWatch;
  readonly #closing = new AsyncDisposableStack();
  /** The names in the cluster, which a machine keeps while it is off. */
  readonly #nodes = new Map<string, string>();
  #announcement: Announcement | null = null;

  constructor(parts: SiteParts) {
    this.#parts = parts;
    this.#watch = new ClusterWatch(parts.lab.machines, () => {}, statusPauseMilliseconds);
    this.#closing.defer(() => this.#watch.stop());
  }

  /** The name for `--cluster`; null if other commands cannot find the cluster. */
  get name(): string | null {
    return this.#announcement?.name ?? null;
  }

  /** Lets other commands find the cluster, and switch its machines. */
  async announce(clusterName: string): Promise<void> {
    this.#closing.use(await serveControl(this.#controlDirectory, this.#requests()));
    try {
      useOwnState();
      await using _lock = await lockClusters();
      const name = freeName(clusterName);
      const key = readKey(this.#parts.keys);
      this.#announcement = this.#closing.use(
        new Announcement(name, key?.privateKey ?? null, recipientOf(key)),
      );
      this.#closing.defer(() => forgetContext(findKubeconfig(undefined), name));
      this.refresh();
    } catch (error) {
      this.#giveUpAnnouncing(error);
    }
  }

  /** Follows the machines' latest answers, and returns them. */
  refresh(): readonly MachineView[] {
    const { published } = this.#parts;
    const views = this.#watch.views.map((view) => ({ ...view, forward: this.#forwardOf(view) }));
    const entrance = chooseEntrance(views);
    if (entrance !== undefined) published.leadTo(entrance);
    for (const { name, status } of views) if (status) this.#nodes.set(name, status.self.name);
    const machines = views.map(({ name, isRunning, forward }) => ({
      name,
      node: this.#nodes.get(name) ?? null,
      isOn: isRunning,
      ports: forward ? { peerPort: forward.peerPort, apiPort: forward.apiPort } : null,
    }));
    try {
      this.#announcement?.update({ machines, apiPort: published.apiPort, control: this.#controlDirectory });
    } catch (error) {
      this.#giveUpAnnouncing(error);
    }
    return views;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#closing.disposeAsync();
  }

  get #controlDirectory(): string {
    return path.join(this.#parts.lab.directory, 'machines.control');
  }

  #giveUpAnnouncing(error: unknown): void {
    this.#announcement = null;
    process.stderr.write(
      `warning: commands need --server for these machines. ${messageOf(error)} Next time, set XDG_STATE_HOME to a directory that can be written.\n`,
    );
  }

  #forwardOf({ name, status }: MachineView): Forward | undefined {
    const { lab, gateway } = this.#parts;
    const leased = lab.virtualSwitch.leaseOf(name);
    const own = leased ? [leased] : (status?.nodes.find(({ id }) => id === status.self.id)?.hosts ?? []);
    return gateway.forwards.find(({ address }) => own.includes(address));
  }

  #requests(): PowerRequests {
    const { lab, addMachine } = this.#parts;
    const press = (button: 'cutPower' | 'powerOn') => async (name: string) => {
      const machine = lab.machines.find((one) => one.name === name);
      if (machine === undefined) throw new Error(`There is no machine ${name}.`);
      await machine[button]();
      this.refresh();
    };
    return {
      off: press('cutPower'),
      on: press('powerOn'),
      add: async (imageFile) => {
        const machine = await addMachine(imageFile);
        this.#watch.add(machine);
        this.refresh();
        return machine.name;
      },
    };
  }
}

function freeName(clusterName: string): string {
  const taken = listRunning().map(({ name }) => name);
  for (let number = 1; ; number += 1) {
    const name = `${clusterName}${number === 1 ? '' : `-${number}`}.boot`;
    if (!taken.includes(name)) return name;
  }
}

/** The power switches work without a key. `BootAccess` tells the user that the key is missing. */
function readKey(directory: string): OperatorKey | null {
  try {
    return readOperatorKey(directory);
  } catch {
    return null;
  }
}

/** The key opens real sites too, so the user who ran sudo gets a copy only of that user's own key. */
function recipientOf(key: OperatorKey | null): User | null {
  const user = sudoUser();
  if (user === null || key === null || statSync(key.file).uid === user.uid) return user;
  process.stderr.write(
    `warning: ${key.file} is another user's key: use sudo for commands to these machines.\n`,
  );
  return null;
}
