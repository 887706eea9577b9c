/**
 * `node moves.ts STORY`: runs real agents in their own network namespaces, and changes the agents' addresses.
 * The cluster's list of members and the nodes' disks then have wrong addresses, so only discovery can bring
 * the nodes together again. The stories are described in `moves.long.test.ts`.
 */
import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import type { NodeStatus } from '../../admin/protocol.ts';
import { messageOf } from '../../base/message-of.ts';
import { DnsServer } from '../../cluster/discovery/testing/dns-server.ts';
import type { AgentProcess } from './agent-process.ts';
import { hideRun, isInside, putOver, runInside, sandboxWords } from './sandbox.ts';
import { pause, Stage, say } from './stage.ts';

const otherSubnet = '10.78.0';
/**
 * The story `lease` moves nodes to addresses with this prefix. These addresses are still in the nodes' old
 * network, 10.77.0.0/16.
 */
const otherAddresses = '10.77.9';
const nameServer = '10.9.9.9';
/**
 * Time limit for finding a moved node during the flood. It is long, because the flood also fills the tables
 * of the kernel, for example with neighbours that do not exist.
 */
const floodedMilliseconds = 180_000;
/**
 * During a flood, an agent's memory may grow by at most this much. More growth probably means that memory
 * leaks with every packet.
 */
const maxGrowthMebibytes = 60;

const stories: Readonly<Record<string, (stage: Stage) => Promise<void>>> = {
  multicast: async (stage) => {
    stage.makeNodes({ mdns: true });
    const { nodes } = await stage.form();
    // The nodes also hear each other over IPv6, but must announce their IPv4 addresses, which every machine
    // can use.
    if (!nodes.every(({ address }) => address.startsWith('10.77.0.')))
      throw new Error(`some nodes are not known by their IPv4 addresses: ${JSON.stringify(nodes)}`);
    await stage.stopAll();
    stage.moveAll(otherSubnet);
    await start(stage);
  },

  ipv6: async (stage) => {
    for (let node = 0; node < stage.size; node += 1) stage.network.removeIpv4(node);
    stage.makeNodes({ mdns: true });
    const { nodes } = await stage.form();
    const zoned = nodes.filter(({ address }) => !/^\[fe80::[0-9a-f:]+\]:7443$/.test(address));
    if (zoned.length > 0)
      throw new Error(`some addresses are not link-local, or have a zone: ${JSON.stringify(zoned)}`);
    await stage.stopAll();
    for (const node of stage.nodes) stage.network.moveLinkLocal(node.index, `77:${node.index + 1}`);
    for (const node of stage.nodes) node.start();
    await stage.untilWhole('found each other again', ({ address }) => address.startsWith('[fe80::77:'));
    await stage.useAll();
  },

  names: async (stage) => {
    const names = await DnsServer.listen(prepareNames(stage), 53);
    stage.onClose(async () => names.close());
    const setRecords = (): void => {
      names.records = Array.from({ length: stage.size }, (_, node) => ({
        name: `node-${node}.edge.test`,
        type: 'A',
        data: stage.network.address(node),
        ttl: 5,
      }));
    };
    setRecords();
    stage.makeNodes({ mdns: false, addresses: names.records.map(({ name }) => name) });
    await stage.form();
    await stage.stopAll();
    stage.moveAll(otherSubnet);
    setRecords();
    await start(stage);
  },

  services: async (stage) => {
    const names = await DnsServer.listen(prepareNames(stage), 53);
    stage.onClose(async () => names.close());
    const setRecords = (generation: string): void => {
      const target = (node: number): string => `${generation}-${node}.edge.test`;
      const places = Array.from({ length: stage.size }, (_, node) => node);
      names.records = [
        ...places.map((node) => ({
          name: '_trivet._tcp.edge.test',
          type: 'SRV' as const,
          ttl: 5,
          data: { port: 7443, priority: node, weight: 1, target: target(node) },
        })),
        ...places.map((node) => ({
          name: target(node),
          type: 'A' as const,
          ttl: 5,
          data: stage.network.address(node),
        })),
      ];
    };
    setRecords('first');
    stage.makeNodes({ mdns: false, domain: 'edge.test' });
    await stage.form();
    await stage.stopAll();
    stage.moveAll(otherSubnet);
    setRecords('second');
    await start(stage);
  },

  lease: async (stage) => {
    for (let node = 0; node < stage.size; node += 1) stage.network.removeIpv6(node);
    await moveRunning(stage, otherAddresses);
  },

  // No router connects the two subnets, so a moved node can only be reached at its link-local IPv6 address.
  subnet: (stage) => moveRunning(stage, otherSubnet),

  flood: async (stage) => {
    stage.makeNodes({ mdns: true });
    const stopFirst = startFlood(stage, []);
    const { nodes } = await stage.form();
    await stopFirst();
    const before = stage.nodes.map(residentMebibytes);
    const stop = startFlood(
      stage,
      nodes.map(({ id }) => id),
    );
    for (let write = 0; write < 20; write += 1) {
      await stage.nodes[write % stage.size]?.request('kv.put', { key: `flooded-${write}`, value: 'written' });
      await pause(200);
    }
    // One node moves during the flood. The others must find it despite false announcements of its address.
    stage.network.addGateway(otherSubnet);
    stage.network.move(0, otherSubnet);
    const moved = new Set((await stage.ids()).slice(0, 1));
    await stage.untilWhole(
      'a node moved during the flood: healed',
      haveNewAddresses(moved),
      floodedMilliseconds,
    );
    await stop();
    const growth = stage.nodes.map((node, i) => residentMebibytes(node) - (before[i] ?? 0));
    say(`resident memory grew by ${growth.map((each) => each.toFixed(0)).join(', ')} MiB`);
    if (Math.max(...growth) > maxGrowthMebibytes) throw new Error('memory grew too much during the flood');
    if (stage.nodes.some((node) => node.ended > 0)) throw new Error('an agent exited unexpectedly');
    await stage.useAll();
  },
};

async function start(stage: Stage): Promise<void> {
  for (const node of stage.nodes) node.start();
  await stage.untilWhole('found each other again', ({ address }) => address.startsWith(otherSubnet));
  await stage.useAll();
}

/** Changes the address of a running follower, and then of the leader. */
async function moveRunning(stage: Stage, subnet: string): Promise<void> {
  stage.makeNodes({ mdns: true });
  const { leader } = await stage.form();
  stage.network.addGateway(subnet);
  const ids = await stage.ids();
  const moved = new Set<string>();
  const follower = ids.findIndex((id) => id !== leader);
  for (const index of [follower, ids.indexOf(leader ?? '')]) {
    stage.network.move(index, subnet);
    moved.add(ids[index] ?? '');
    const who = index === follower ? 'a follower' : 'the leader';
    await stage.untilWhole(`${who} moved while it ran: healed`, haveNewAddresses(moved));
    await stage.useAll();
  }
}

/** Returns a check for `untilWhole`. The check accepts a moved node only at a new address. */
function haveNewAddresses(moved: ReadonlySet<string>): (node: NodeStatus) => boolean {
  return ({ id, address }) => !moved.has(id) || !address.startsWith('10.77.0.');
}

/**
 * Starts a hostile machine that announces false addresses for unknown machines and for these members. Returns
 * a function that stops it.
 */
function startFlood(stage: Stage, members: readonly string[]): () => Promise<void> {
  const { network, size } = stage;
  const flood = path.join(import.meta.dirname, 'flood.ts');
  const [program = '', ...words] = [...network.enter(size), process.execPath, flood, ...members];
  const child = spawn(program, words, { stdio: 'inherit' });
  const ended = new Promise<void>((resolve) => child.once('exit', () => resolve()));
  const stop = (): Promise<void> => {
    child.kill('SIGTERM');
    return ended;
  };
  stage.onClose(stop);
  return stop;
}

/**
 * Adds an address for a name server, and makes all nodes use that name server. Returns the address, which
 * stays the same when the nodes move.
 */
function prepareNames({ network, directory, size }: Stage): string {
  network.addOwnAddress(`${nameServer}/32`);
  const first = network.address(0).replace(/\.\d+$/, '');
  network.addGateway(first);
  for (let node = 0; node < size; node += 1) network.move(node, first);
  putOver('/etc/resolv.conf', `nameserver ${nameServer}\n`, path.join(directory, 'resolv.conf'));
  return nameServer;
}

function residentMebibytes({ pid }: AgentProcess): number {
  const [, kibibytes = '0'] = /VmRSS:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8')) ?? [];
  return Number(kibibytes) / 1024;
}

async function main(): Promise<number> {
  const [name = ''] = process.argv.slice(2);
  const story = stories[name];
  if (story === undefined) {
    process.stderr.write(`moves: name a story: ${Object.keys(stories).join(', ')}\n`);
    return 2;
  }
  if (!isInside()) {
    const words = sandboxWords();
    if (words === null) throw new Error('this needs network namespaces: run it as root');
    return runInside(words, [import.meta.filename, name]);
  }
  hideRun();
  const stage = new Stage();
  let failed = true;
  try {
    await story(stage);
    failed = false;
  } finally {
    await stage.close(failed);
  }
  return 0;
}

main().then(
  (code) => {
    process.exitCode = code;
  },
  (error: unknown) => {
    process.stderr.write(`moves: ${messageOf(error)}\n`);
    process.exitCode = 1;
  },
);
