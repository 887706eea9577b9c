/** One node of a local cluster: a private host that runs the helper, containerd, HAProxy and the agent. */

import { existsSync, mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { joinsOnlyFile } from '../../../runtime/agent/data-directory.ts';
import { localVariables } from '../../../runtime/base/local-node.ts';
import { messageOf } from '../../../runtime/base/message-of.ts';
import {
  killInside,
  type PrivateHost,
  runScript,
  startPrivateHost,
} from '../../../runtime/base/private-host/private-host.ts';
import { addonNeeds } from '../../../runtime/components/needs.ts';
import type { AddonName } from '../../../runtime/config/addons/list.ts';
import { memberFile } from '../../../runtime/config/member-file.ts';
import { recipeAuthorities } from '../../builder/root/certificates.ts';
import { proxyEnvironment, unitEnvironment } from './agent-environment.ts';
import {
  addresses,
  agentDirectory,
  agentSettings,
  type ClusterPlan,
  ipv6Addresses,
  nodeName,
  pathsOf,
  primaryAddresses,
} from './cluster-plan.ts';
import type { LocalNetwork } from './local-network.ts';
import { trimPreload } from './malloc-trim.ts';
import { holdDnsSockets, withDnsSockets } from './place-compiled.ts';
import { announceStop, type PowerAction, watchPowerRequests } from './power-requests.ts';
import { MachineUnits, setBootId, slotEnvironment } from './slots/machine-units.ts';
import { SlotDisk } from './slots/slot-disk.ts';
import { SupervisedProgram } from './supervised-program.ts';

/**
 * Gives containerd a cgroup of its own, as systemd does. Otherwise, its processes for a hundred pods would
 * leave the agent a hundredth of the processor.
 */
const joinEngineGroup =
  'top=/sys/fs/cgroup; [ -e $top/cgroup.procs ] || top=$top/cpu; mkdir -p $top/engine && echo 0 >$top/engine/cgroup.procs';

/** The shell commands that take the place of the image's units. */
export const commands = {
  helper:
    'rm -f /run/trivet/helper.sock; exec /usr/lib/trivet/helper --directory /var/lib/trivet/pods --kubelet /var/lib/kubelet --listen /run/trivet/helper.sock',
  // Containers inherit the limit of open files. The machine may not allow as many as the image has.
  containerd: `${joinEngineGroup}; ulimit -n 1048576 2>/dev/null || ulimit -n $(ulimit -Hn); exec /usr/lib/trivet/run-engine /usr/bin/containerd /usr/lib/trivet/containerd.toml`,
  ...Object.fromEntries(
    addonNeeds.flatMap(({ addon, localCommand }) => (localCommand ? [[addon, localCommand] as const] : [])),
  ),
  // The agent has no capabilities, as in the image.
  agent: `umask 077; exec /usr/bin/setpriv --bounding-set=-all --no-new-privs node /${agentDirectory}/trivet.cjs agent --config /var/trivet.json`,
} as const;

/** The time that the agent gets to end its pods and hand over its work, before a restart. */
const shutdownMilliseconds = 120_000;

export type ProgramName = keyof typeof commands | AddonName;

export class LocalNode {
  readonly name: string;
  readonly address: string;
  /** The directory that the node has as `/var`. It keeps its files while the node is off. */
  readonly disk: string;
  readonly #plan: ClusterPlan;
  readonly #index: number;
  readonly #network: LocalNetwork;
  readonly #programs = new Map<ProgramName, SupervisedProgram>();
  readonly #slots: SlotDisk | null;
  #units: Disposable | null = null;
  #host: PrivateHost | null = null;
  /** Starts and stops run one after the other, because a node also goes down by itself. */
  #switching: Promise<unknown> = Promise.resolve();
  /** Called when the node has restarted or shut down by itself. */
  onPower = (): void => {};

  constructor(plan: ClusterPlan, index: number, network: LocalNetwork) {
    this.name = nodeName(index);
    this.address = primaryAddresses(plan).ofNode(index);
    this.disk = path.join(pathsOf(plan.directory).disks, this.name);
    this.#plan = plan;
    this.#network = network;
    this.#index = index;
    mkdirSync(this.disk);
    this.#slots = plan.hasSlots ? new SlotDisk(plan.directory, this.name) : null;
    this.configure(plan.settings);
  }

  /** Replaces the settings from the recipe, for the agent's next start. */
  configure(settings: ClusterPlan['settings']): void {
    const text = JSON.stringify(agentSettings({ ...this.#plan, settings }, this.#index), null, 2);
    writeFileSync(path.join(this.disk, 'trivet.json'), text, { mode: 0o600 });
  }

  get isOn(): boolean {
    return this.#host !== null;
  }

  /** Throws if the node is off. */
  get host(): PrivateHost {
    if (this.#host === null) throw new Error(`${this.name} is off`);
    return this.#host;
  }

  get programs(): readonly SupervisedProgram[] {
    return [...this.#programs.values()];
  }

  /** Switches the node on. Does not wait for its programs. */
  start(): Promise<void> {
    return this.#inTurn(() => this.#start());
  }

  #inTurn(work: () => Promise<void>): Promise<void> {
    const done = this.#switching.then(work);
    this.#switching = done.catch(() => {});
    return done;
  }

  async #start(): Promise<void> {
    if (this.#host !== null) return;
    const { directory, name: cluster, isOffline, ipFamily = 'ipv4' } = this.#plan;
    const boot = await this.#slots?.boot();
    if (boot) this.configure(boot.settings);
    const { system, hosts, logs } = { ...pathsOf(directory), ...boot };
    const host = await startPrivateHost(
      system,
      mkdtempSync(path.join(hosts, `${cluster}-${this.name}-`)),
      this.disk,
    );
    this.#host = host;
    const [ipv4, ipv6] = [addresses.ofNode(this.#index), ipv6Addresses.ofNode(this.#index)];
    await this.#network.plugIn({ name: this.name, address: ipv4 }, host.pid);
    const words = [
      isOffline ? "''" : addresses.nameServer,
      ...(ipFamily === 'ipv6' ? [] : [`${ipv4}/24`, isOffline ? addresses.switch : addresses.gateway]),
      ...(ipFamily === 'ipv4' ? [] : [`${ipv6}/64`, ipv6Addresses.switch]),
    ];
    await runScript(host, `sh /usr/lib/trivet/boot-node.sh ${this.name} ${words.join(' ')}`);
    await runScript(host, holdDnsSockets);
    if (this.#slots && boot) {
      await setBootId(host, boot);
      this.#units = new MachineUnits(host, this.#slots, boot, (action) => void this.#goDown(host, action));
    } else this.#units = watchPowerRequests(host, (action) => void this.#goDown(host, action));
    const proxy = isOffline ? {} : proxyEnvironment(process.env);
    const unit = unitEnvironment();
    const ofAgent = {
      ...proxy,
      ...unit,
      [localVariables.isNode]: '1',
      [localVariables.power]: '1',
      ...(boot && slotEnvironment),
      NODE_OPTIONS: `${unit.NODE_OPTIONS ?? ''} --require=/${trimPreload}`,
      ...(existsSync(path.join(system, recipeAuthorities)) && {
        NODE_EXTRA_CA_CERTS: `/${recipeAuthorities}`,
      }),
    };
    for (const [name, command] of Object.entries(commands) as [ProgramName, string][]) {
      const program = new SupervisedProgram(path.join(logs, `${this.name}-${name}.log`), (log) =>
        host.spawn(
          '/bin/sh',
          ['-c', name === 'agent' ? withDnsSockets(this.#agentCommand()) : command],
          ['ignore', log, log],
          name === 'agent' ? ofAgent : proxy,
        ),
      );
      this.#programs.set(name, program);
    }
  }

  /**
   * Only a new node is told its name. Later, the agent must keep the name by itself, as on a device, whose
   * recipe has no `node.name`.
   */
  #agentCommand(): string {
    const data = path.join(this.disk, 'lib/trivet');
    if (!existsSync(memberFile(data)) && !existsSync(joinsOnlyFile(data))) return commands.agent;
    try {
      const settings = JSON.parse(readFileSync(path.join(this.disk, 'trivet.json'), 'utf8'));
      delete settings.node.name;
      writeFileSync(path.join(this.disk, 'unnamed.json'), JSON.stringify(settings), { mode: 0o600 });
      return commands.agent.replace('trivet.json', 'unnamed.json');
    } catch {
      // A full disk must not end the whole cluster.
      return commands.agent;
    }
  }

  /** Kills all programs and pods at once, as a power cut does. But the disk loses no writes. */
  stop(): Promise<void> {
    return this.#inTurn(() => this.#stop());
  }

  async #goDown(host: PrivateHost, action: PowerAction): Promise<void> {
    this.#units?.[Symbol.dispose]();
    announceStop(host);
    if (action !== 'watchdog') {
      const ended = this.#programs.get('agent')?.stop((helper) => killInside(helper, 'SIGTERM'));
      await Promise.race([ended?.catch(() => {}), pause(shutdownMilliseconds, null, { ref: false })]);
    }
    await this.#inTurn(async () => {
      // The power may have been cut meanwhile.
      if (this.#host !== host) return;
      await this.#stop();
      if (action !== 'shutdown') await this.#start();
    }).catch((error: unknown) => this.#slots?.say(`The node cannot start: ${messageOf(error)}`));
    this.onPower();
  }

  async #stop(): Promise<void> {
    this.#units?.[Symbol.dispose]();
    const host = this.#host;
    this.#host = null;
    // The programs end together with the host.
    await Promise.all([...this.programs.map((program) => program.stop(() => {})), host?.close()]);
    this.#programs.clear();
  }

  /** Kills one program, until `startProgram` is called. */
  async killProgram(name: ProgramName): Promise<void> {
    await this.#programs.get(name)?.stop(killInside);
  }

  startProgram(name: ProgramName): void {
    this.#programs.get(name)?.start();
  }

  /** Makes the switch drop all packets from and to this node, until `reconnect` is called. */
  cutOff(): Promise<void> {
    return this.#network.setConnected(this.name, false);
  }

  reconnect(): Promise<void> {
    return this.#network.setConnected(this.name, true);
  }
}
