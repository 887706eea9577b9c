/**
 * Probes whether a pod of this node would reach the cluster's DNS, another pod, and another node. The probes
 * are IPv4 packets on a link that every firewall takes for a pod's. So they need no pod and no container
 * image.
 */
import { keyAnnotation, probeLinks, tunnelPort } from '../../../base/cluster-network.ts';
import { readTextIfPresent } from '../../../base/files/durable.ts';
import { messageOf } from '../../../base/message-of.ts';
import { type Problem, problemOf, thisNode } from '../../../base/problems/problem.ts';
import { repeat } from '../../../base/repeat.ts';
import type { NodeObject } from '../../api/objects/object-bytes.ts';
import { hasCondition } from '../../api/objects/object-state.ts';
import { keyOf, resources } from '../../client/object-ref.ts';
import { addressInRange } from '../addresses.ts';
import type { NetworkContext } from '../context.ts';
import { recordTypes, writeQuestion } from '../dns/message.ts';
import { addressOf, probePort } from '../node-probes.ts';
import { synPacket, udpPacket } from './packets.ts';

export interface PathOptions
  extends Pick<NetworkContext, 'nodeName' | 'informers' | 'members' | 'ask' | 'clock' | 'log' | 'signal'> {
  readonly podRanges: readonly string[];
  readonly dnsAddress: string;
  /** Called when a path is blocked, and then at growing intervals. */
  readonly repair: () => void;
  /** Default: the setting of this machine. */
  readonly isForwarding?: () => Promise<boolean>;
  /** The time between two rounds that find nothing. */
  readonly everyMilliseconds?: number;
}

/** A failed round is repeated this soon, and a path counts as blocked after `minFailures` such rounds. */
const retryMilliseconds = 2_000;
const minFailures = 3;
/** Repairs begin at the second failure, and their distance doubles up to this many rounds. */
const maxRoundsPerRepair = 128;
/** The network plugin gives the last address of a node's /24 to no pod. */
const probeNumber = 255;
const firstPort = 40_000;

/**
 * The kernel reports what becomes of marked packets. The table exists only during a probe that has failed.
 */
const noTracing = 'table ip trivet-trace\ndelete table ip trivet-trace\n';
const tracing = `${noTracing}table ip trivet-trace {
  chain from-probe { type filter hook prerouting priority -390; iifname "${probeLinks.node}" meta nftrace set 1; }
  chain to-probe { type filter hook output priority -390; oifname "${probeLinks.node}" meta nftrace set 1; }
}
`;

type Path = { readonly kind: 'dns' | 'pod' } | { readonly kind: 'node'; readonly name: string };

interface Block {
  readonly path: Path;
  /** The place in nftables at which the probe was dropped; null if it was lost elsewhere. */
  readonly rule: { readonly table: string; readonly chain: string } | null;
  readonly isForwarding: boolean;
}

const command = 'On that machine, "sudo trivet firewall" lists the entries that Trivet needs.';

export function probePaths(options: PathOptions): { readonly problems: () => readonly Problem[] } {
  const { podRanges, clock, log, signal, repair, everyMilliseconds = 20_000 } = options;
  const range = podRanges.find((one) => !one.includes(':')) ?? '';
  const [address, nodeAddress] = [addressInRange(range, probeNumber), addressInRange(range, 1)];
  if (address === null || nodeAddress === null) return { problems: () => [] };
  const prober = new Prober(options, address);
  let failures = 0;
  let block: Block | null = null;
  let hasLink = false;
  const runRound = async (): Promise<void> => {
    if (!hasLink) await provideLink(options, address, nodeAddress);
    hasLink = false;
    const found = await prober.findBlock(failures + 1 >= minFailures);
    hasLink = found === null;
    failures = found === null ? 0 : failures + 1;
    const next = failures >= minFailures ? found : null;
    if (next !== null && block === null) log.warn(Object.values(explainBlock(next)).join(' '));
    if (next === null && block !== null) log.info('the paths of pods are open again');
    block = next;
    if (failures > 1 && (Number.isInteger(Math.log2(failures)) || failures % maxRoundsPerRepair === 0))
      repair();
  };
  const pause = () => (failures === 0 ? everyMilliseconds : Math.min(failures, 5) * retryMilliseconds);
  const failure = 'the paths of pods cannot be probed';
  void repeat({ clock, log, signal, everyMilliseconds: pause, waitsFirst: true, failure }, runRound);
  return {
    problems: () => (block === null ? [] : [problemOf('PodNetworkBlocked', thisNode, explainBlock(block))]),
  };
}

/**
 * The neighbour has another Ethernet address than the pod's end, so that the kernel ignores what arrives
 * there. With this MTU, the kernel gives neither end an IPv6 address.
 */
async function provideLink({ ask }: PathOptions, address: string, nodeAddress: string): Promise<void> {
  const { node, pod } = probeLinks;
  const pair = `link add ${node} address 02:00:00:00:00:01 mtu 1000 type veth peer name ${pod} address 02:00:00:00:00:03 mtu 1000\n`;
  await ask({ operation: 'ip', input: pair }).catch((error: unknown) => {
    if (!messageOf(error).includes('File exists')) throw error;
  });
  const lines = [
    `link set ${pod} up`,
    `link set ${node} up`,
    `neighbour replace ${address} lladdr 02:00:00:00:00:02 dev ${node} nud permanent`,
    `route replace ${address} dev ${node} src ${nodeAddress}`,
  ];
  await ask({ operation: 'ip', input: `${lines.join('\n')}\n` });
}

class Prober {
  readonly #options: PathOptions;
  readonly #address: string;
  #sent = 0;
  /** Counts the other nodes that have answered, so that one which is silent is probed again. */
  #turn = 0;

  constructor(options: PathOptions, address: string) {
    this.#options = options;
    this.#address = address;
  }

  /** Returns the first path that is blocked; null if all are open. */
  async findBlock(isTraced: boolean): Promise<Block | null> {
    const { ask, isForwarding = readForwarding } = this.#options;
    for (const [path, target] of this.#paths()) {
      if ((await this.#send(path, target)) === 'arrived') continue;
      let answer = '';
      if (isTraced) {
        await ask({ operation: 'nft', input: tracing });
        answer = await this.#send(path, target).finally(() => ask({ operation: 'nft', input: noTracing }));
        if (answer === 'arrived') continue;
      }
      const [, table, chain = ''] = answer.split('\n');
      return {
        path,
        rule: table === undefined ? null : { table, chain },
        isForwarding: await isForwarding(),
      };
    }
    this.#turn += 1;
    return null;
  }

  #paths(): readonly (readonly [Path, string])[] {
    const { dnsAddress, informers, members, nodeName } = this.#options;
    const nodes = members.known?.() === null ? [] : informers.of(resources.nodes).lister.all();
    const others = nodes.filter(
      (node) => keyOf(node) !== nodeName && runsPods(node) && members.isOnline(keyOf(node)),
    );
    const other = others[this.#turn % others.length];
    return [
      [{ kind: 'dns' }, dnsAddress],
      // The packet returns on the same link, and passes the same rules as one for another pod.
      [{ kind: 'pod' }, this.#address],
      ...(other === undefined ? [] : [[{ kind: 'node', name: keyOf(other) }, addressOf(other)!] as const]),
    ];
  }

  async #send({ kind }: Path, address: string): Promise<string> {
    // Each probe has a new port, because a firewall would let the packets of a known connection pass.
    const port = firstPort + 2 * (this.#sent++ % 5_000);
    const from = { address: this.#address, port };
    const packet = {
      dns: () => udpPacket(from, { address, port: 53 }, writeQuestion('ns.dns.cluster.local', recordTypes.A)),
      pod: () => udpPacket({ address, port: port + 1 }, from, Buffer.alloc(0)),
      node: () => synPacket(from, { address, port: probePort }),
    }[kind]();
    return (
      (await this.#options.ask({ operation: 'probePath', input: packet.toString('hex'), port })).text ?? ''
    );
  }
}

function runsPods(node: NodeObject): boolean {
  return (
    hasCondition(node, 'Ready') &&
    Boolean(node.metadata.annotations?.[keyAnnotation]) &&
    addressOf(node)?.includes('.') === true
  );
}

async function readForwarding(): Promise<boolean> {
  return readTextIfPresent('/proc/sys/net/ipv4/ip_forward')?.trim() !== '0';
}

/** Says what blocks a path of pods, and how to open it. Pure. */
function explainBlock(block: Block): { readonly title: string; readonly advice: string } {
  const { path } = block;
  const target =
    path.kind === 'node'
      ? `the node ${path.name}`
      : { dns: 'the cluster’s DNS', pod: 'each other' }[path.kind];
  return { title: `The pods of this node cannot reach ${target}.`, advice: adviceFor(block) };
}

function adviceFor({ path, rule, isForwarding }: Block): string {
  if (rule?.table.includes(' trivet-'))
    return `Trivet's own table ${rule.table} drops their packets (chain ${rule.chain}). If this lasts, restart the machine, and report it with a support bundle.`;
  if (rule !== null)
    return `The machine's firewall drops their packets, in the chain ${rule.chain} of the table ${rule.table}. Allow them there. ${command}`;
  if (path.kind !== 'dns' && !isForwarding)
    return 'A program has switched off forwarding. Remove net.ipv4.ip_forward=0 from the machine’s sysctl settings, and set it to 1.';
  if (path.kind === 'node')
    return `Allow UDP port ${tunnelPort} between the two machines, and check the firewall of ${path.name}. ${command}`;
  return `No rule of nftables drops their packets. If the machine uses iptables-legacy, allow them there. ${command}`;
}
