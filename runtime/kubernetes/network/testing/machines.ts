/**
 * Simulates several machines on the test's host. Each machine has its own network namespace and runs the real
 * helper. Its pods are connected by the real network plugin. An Ethernet switch connects the machines.
 * Nothing remains after the test.
 */

import { type ChildProcess, execFile, spawn, spawnSync } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { chmodSync, existsSync, mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { type NetworkInterfaceInfo, tmpdir } from 'node:os';
import path from 'node:path';
import { promisify } from 'node:util';
import { type AskHelper, askHelper } from '../../../base/helper.ts';
import {
  canStartPrivateHosts,
  type PrivateHost,
  runScript,
  startPrivateHost,
} from '../../../base/private-host/private-host.ts';
import { until } from '../../../testing/until.ts';
import { dnsPort } from '../node-network.ts';

const root = path.resolve(import.meta.dirname, '../../../../out/reference-tools/containers');
/** Enters the network of another process. */
const enterProgram = 'nsenter';
const helperProgram = '/usr/lib/trivet/helper';

/** The value of a test's option `skip`: the reason why no machines can be simulated here, or false. */
export function whyNoMachines(): string | false {
  if (!existsSync(path.join(root, 'usr/bin/wg')))
    return `${root} is incomplete. Run this first: node image/dev/reference-tools.ts`;
  return canStartPrivateHosts() ? false : 'simulated machines need root, and the right to create namespaces';
}

/** The part of `relayDns` that runs in the machine's network. */
const relay = `
  const socket = require('node:dgram').createSocket('udp4');
  const clients = [];
  socket.on('message', (question, client) =>
    process.send({ id: clients.push(client) - 1, question: question.toString('base64') }));
  process.on('message', ({ id, answer }) =>
    socket.send(Buffer.from(answer, 'base64'), clients[id].port, clients[id].address));
  process.on('disconnect', () => process.exit());
  socket.bind(${dnsPort}, process.argv[1], () => process.send({ id: -1 }));`;

export interface MachineOptions {
  /** The machine's addresses on the switch, such as `192.168.77.1/24`. */
  readonly addresses: readonly string[];
  /** The ranges of its pods, such as `10.42.1.0/24`, each with the node's own address in it. */
  readonly pods: readonly { readonly pods: string; readonly node: string }[];
}

export class Machine {
  readonly ask: AskHelper;
  /** A directory that the machine sees under the same path. */
  readonly directory: string;
  /**
   * The ID of this machine's first process, as the host sees it. Other programs use it to enter the machine's
   * network namespace.
   */
  readonly pid: number;
  hasIPv6 = true;
  readonly #host: PrivateHost;
  readonly #programs: ChildProcess[] = [];
  readonly #pods: MachineOptions['pods'];
  readonly #addresses: readonly string[];

  private constructor(host: PrivateHost, directory: string, holder: ChildProcess, options: MachineOptions) {
    this.#host = host;
    this.directory = directory;
    this.#pods = options.pods;
    this.#addresses = options.addresses;
    this.pid = holder.pid as number;
    this.ask = (request) => askHelper(request, path.join(directory, 'helper.sock'));
  }

  static async start(options: MachineOptions): Promise<Machine> {
    const directory = mkdtempSync(path.join(tmpdir(), 'machine-'));
    const host = await startPrivateHost(root, directory);
    mkdirSync(path.join(directory, 'pods'));
    const socket = path.join(directory, 'helper.sock');
    const words = ['--directory', path.join(directory, 'pods'), '--listen', socket];
    const helper = host.spawn(helperProgram, words, ['ignore', 'inherit', 'inherit']);
    await until('the helper listens', async () => existsSync(socket), 10);
    const machine = new Machine(host, directory, helper, options);
    for (const { node } of options.pods) await machine.run(`ip address add ${node} dev lo`);
    return machine;
  }

  /** Runs a script with Busybox, `ip`, `nft` and `wg`. Returns its output. Rejects if it fails. */
  run(script: string): Promise<string> {
    return runScript(this.#host, script);
  }

  readonly writeRules = async (input: string): Promise<void> => {
    await this.ask({ operation: 'nft', input });
  };

  provideTunnel(name: string): Promise<void> {
    return provideTunnel(this.#host, name);
  }

  /** Starts a program of the test's host in the machine's network. The caller must end it. */
  spawnInNetwork(program: string, words: readonly string[]): ChildProcess {
    return this.#host.spawnInNetwork(program, words);
  }

  /** Like `spawnInNetwork`, but returns the output. Rejects if the program fails. */
  async runInNetwork(program: string, words: readonly string[], input = ''): Promise<string> {
    const running = promisify(execFile)(enterProgram, [
      '--target',
      String(this.pid),
      '--net',
      program,
      ...words,
    ]);
    running.child.stdin?.on('error', () => {}).end(input);
    return (await running).stdout;
  }

  async disableIPv6(): Promise<void> {
    await this.run('echo 1 >/proc/sys/net/ipv6/conf/all/disable_ipv6');
    this.hasIPv6 = false;
  }

  /**
   * Returns the addresses with which the machine started, in the form of `networkInterfaces` of `node:os`.
   * Later changes are not included.
   */
  interfaces(): NodeJS.Dict<NetworkInterfaceInfo[]> {
    return {
      eth0: this.#addresses.map((cidr) => {
        const [address = ''] = cidr.split('/');
        const shared = { address, cidr, netmask: '', mac: '', internal: false };
        return address.includes(':')
          ? { ...shared, family: 'IPv6' as const, scopeid: 0 }
          : { ...shared, family: 'IPv4' as const };
      }),
    };
  }

  /** Starts a pod whose web server answers at port 8080 with `NAME CLIENT`. Returns its addresses. */
  async startPod(name: string): Promise<readonly string[]> {
    await this.run(`ip netns add ${name} && ip -n ${name} link set lo up`);
    const network = { cniVersion: '1.0.0', name: 'trivet', type: 'trivet', mtu: 1420, ranges: this.#pods };
    const file = path.join(this.directory, `${name}.json`);
    writeFileSync(file, JSON.stringify(network));
    const variables = `CNI_COMMAND=ADD CNI_CONTAINERID=${name} CNI_IFNAME=eth0 CNI_NETNS=/run/netns/${name}`;
    const answer = await this.run(`${variables} /usr/lib/trivet/cni/trivet <${file}`);
    await this.serve(name, `ip netns exec ${name}`);
    const { ips } = JSON.parse(answer) as { readonly ips: readonly { readonly address: string }[] };
    return ips.map(({ address }) => address.split('/')[0] as string);
  }

  /**
   * Starts the web server of `startPod` on the machine itself.
   * @param port a port, or an address and a port
   */
  async serve(name: string, prefix = '', port: number | string = 8080): Promise<void> {
    const pages = path.join(this.directory, 'pages', name);
    const program = path.join(pages, 'cgi-bin/who');
    mkdirSync(path.dirname(program), { recursive: true });
    writeFileSync(program, `#!/bin/sh\necho\necho "${name} $REMOTE_ADDR"\n`);
    chmodSync(program, 0o755);
    await this.run(`${prefix} httpd -p ${port} -h ${pages}`);
  }

  /** Sends a request to a web server of `startPod`. Returns the answer, or the client's error. */
  async get(address: string, from = ''): Promise<string> {
    const prefix = from === '' ? '' : `ip netns exec ${from}`;
    return this.run(`${prefix} wget -q -T 3 -O - http://${address}/cgi-bin/who 2>&1 || true`);
  }

  /**
   * Listens at `dnsPort` of this address on the machine, and forwards the DNS questions to a server of the
   * test. That server listens at `port`, outside of the machine's network.
   */
  async relayDns(address: string, port: number): Promise<void> {
    const isThere = (): Promise<string> => this.run(`ip address show dev lo | grep ${address}/`);
    await until('the DNS server has its address', isThere, 10);
    const child = this.#startNode(this.pid, relay, [address]);
    child.on('message', ({ id, question }: { readonly id: number; readonly question?: string }) => {
      if (question === undefined) return;
      const socket = createSocket('udp4');
      socket.on('message', (answer) => {
        child.send({ id, answer: answer.toString('base64') });
        socket.close();
      });
      socket.send(Buffer.from(question, 'base64'), port, '127.0.0.1');
    });
    await once(child, 'message');
  }

  /** Runs a script of Node.js in the network of a pod. The script can use `process.send`. */
  async runInPod(pod: string, script: string, more: readonly string[] = []): Promise<ChildProcess> {
    const holder = this.#host.spawn('/bin/sh', [
      '-c',
      `/usr/bin/ip netns exec ${pod} sh -c 'echo; sleep 1000'`,
    ]);
    await once(holder.stdout!, 'data');
    const [first = ''] = childrenOf(holder.pid as number);
    return this.#startNode(Number(first), script, more);
  }

  #startNode(pid: number, script: string, more: readonly string[]): ChildProcess {
    const words = ['--target', String(pid), '--net', process.execPath, '-e', script, ...more];
    const child = spawn(enterProgram, words, { stdio: ['ignore', 'ignore', 'inherit', 'ipc'] });
    this.#programs.push(child);
    return child;
  }

  async close(): Promise<void> {
    for (const child of this.#programs) child.kill();
    await this.#host.close();
  }
}

interface Ending {
  readonly teardown: (end: () => Promise<void>) => void;
}

async function startMachine(t: Ending, options: MachineOptions): Promise<Machine> {
  const machine = await Machine.start(options);
  t.teardown(() => machine.close());
  return machine;
}

/** Starts a machine with an Ethernet switch: the bridge `switch`. */
async function startSwitch(t: Ending): Promise<Machine> {
  const network = await startMachine(t, { addresses: [], pods: [] });
  await network.run('ip link add switch type bridge && ip link set switch up');
  return network;
}

/** Connects the network namespace of the process `pid` to a new port of the switch, with a link `eth0`. */
async function plugIn(network: Machine, port: string, pid: number): Promise<void> {
  addLink(network.pid, port, pid);
  await network.run(`ip link set ${port} master switch up`);
}

/** Starts a userspace WireGuard if this kernel has no WireGuard support. */
async function provideTunnel(host: PrivateHost, name: string): Promise<void> {
  await runScript(host, `ip link add ${name} type wireguard || wireguard-go ${name} >/dev/null 2>&1`);
}

/** Starts machines whose `eth0` is on one switch. */
export async function startMachines(
  t: Ending,
  options: readonly MachineOptions[],
): Promise<readonly Machine[]> {
  const network = await startSwitch(t);
  const machines: Machine[] = [];
  for (const [index, each] of options.entries()) {
    const machine = await startMachine(t, each);
    await plugIn(network, `port${index}`, machine.pid);
    for (const address of each.addresses)
      await machine.run(`ip address add ${address} dev eth0 ${address.includes(':') ? 'nodad' : ''}`);
    await machine.run('ip link set eth0 up');
    machines.push(machine);
  }
  return machines;
}

function childrenOf(pid: number): readonly string[] {
  return readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').trim().split(' ');
}

/**
 * Connects a machine to the switch's network. This runs outside of both networks, where both process IDs are
 * visible.
 */
function addLink(network: number, name: string, machine: number): void {
  const words = ['link', 'add', name, 'type', 'veth', 'peer', 'name', 'eth0', 'netns', String(machine)];
  const { status, stderr } = spawnSync(enterProgram, ['--target', String(network), '--net', 'ip', ...words]);
  if (status !== 0) throw new Error(`ip ${words.join(' ')}: ${stderr}`);
}
