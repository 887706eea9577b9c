/** Three local nodes with floating addresses, as a computer on their link sees them. */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { createInterface } from 'node:readline';
import type { Test } from 'tap';
import { type ClusterPlan, pathsOf } from '../../../../image/local/up/cluster-plan.ts';
import type { LocalNode } from '../../../../image/local/up/local-node.ts';
import { bundledTrivet } from '../../../../image/local/up/testing/local-commands.ts';
import { busyboxRecipe, upCluster } from '../../../../image/local/up/testing/up-cluster.ts';
import { readAddress } from '../../../base/ip-address.ts';
import { until } from '../../../testing/until.ts';

export async function openFloatingSite(t: Test, ipFamily?: ClusterPlan['ipFamily']) {
  const cluster = await upCluster(t, 3, 'test', busyboxRecipe, { ipFamily });
  const { nodes, network } = cluster;
  const directory = path.resolve(nodes[0]!.disk, '../..');
  const { system, keys } = pathsOf(directory);
  const onLink = ['nsenter', '--target', String(network.host.pid), '--net'];
  const trivet = (words: string, server = nodes[0]!.address) =>
    bundledTrivet(system)
      .with({
        prefix: onLink,
        suffix: ['--server', server.includes(':') ? `[${server}]` : server, '--keys', keys],
      })
      .output(words);
  const holders = (address: string) => nodes.filter((node) => holds(node, address));
  const holderOf = (address: string) =>
    until(`one node holds ${address}`, () => holders(address).length === 1 && holders(address)[0]);
  /** Returns a function that waits for an answer, and gives the longest silence since its last call. */
  const visit = (address: string, port: number) => {
    const words = [path.join(import.meta.dirname, 'visitor.ts'), address, String(port)];
    const visitor = network.host.spawnInNetwork(process.execPath, words, 'pipe');
    t.teardown(() => void visitor.stdin?.end());
    let times: number[] = [];
    createInterface({ input: visitor.stdout! }).on('line', (line) => times.push(Number(line)));
    return async (): Promise<number> => {
      const now = Date.now();
      await until(`${address} answers`, () => times.some((time) => time > now));
      const sorted = times.toSorted((one, other) => one - other);
      times = sorted.slice(-1);
      return Math.max(...sorted.map((time, index) => time - (sorted[index - 1] ?? time)));
    };
  };
  return { ...cluster, directory, onLink, trivet, holders, holderOf, visit };
}

/** A node answers exactly for its local addresses. */
function holds(node: LocalNode, address: string): boolean {
  const [file, entry] = address.includes(':')
    ? ['if_inet6', readAddress(address)!.bits.toString(16)]
    : ['fib_trie', `-- ${address}\n`];
  try {
    return readFileSync(`/proc/${node.host.pid}/net/${file}`, 'utf8').includes(entry);
  } catch {
    // The node is off.
    return false;
  }
}
