/**
 * Two nodes in network namespaces, with pods, a Service and the agent's probes. Tests disturb the first node.
 */
import { spawnSync } from 'node:child_process';
import type { Test } from 'tap';
import { realClock } from '../../../base/clock.ts';
import { createLog } from '../../../base/logging/log.ts';
import { sentencesOf } from '../../../base/problems/problem.ts';
import { openInformers } from '../../../kubernetes/client/machinery/informers.ts';
import { resources } from '../../../kubernetes/client/object-ref.ts';
import { probePaths } from '../../../kubernetes/network/paths/probe-paths.ts';
import { type LabOptions, object, startLab } from '../../../kubernetes/network/testing/lab.ts';
import type { FirewallNeeds } from '../../../machine/install/firewall/entries.ts';
import { type Machine as Host, machineAt } from '../../../machine/install/machine.ts';
import { until } from '../../../testing/until.ts';

export const needs: FirewallNeeds = { tcpPorts: [7443], hasContainers: true, podRange: '10.42.0.0/16' };
export const allPaths = 'dns nearPod farPod service nodePort outside';

export type Site = Awaited<ReturnType<typeof startSite>>;

export async function startSite(t: Test, options: LabOptions = {}) {
  // Trivet's own rules would hide whether its entries in the host's firewall expose the pods.
  const lab = await startLab(t, { ...options, routesToPods: true });
  const { client, outside } = lab;
  const [node, other] = lab.machines;
  await node.startPod('client');
  const [[near], [far]] = [await node.startPod('near'), await other.startPod('far')];
  await outside.serve('outside');
  const spec = { type: 'NodePort', sessionAffinity: 'ClientIP', ports: [{ port: 80, nodePort: 30_080 }] };
  const service = await client.create(resources.services, object('Service', 'web', { spec }));
  await client.create(resources.endpointSlices, {
    ...object('EndpointSlice', 'web', {
      addressType: 'IPv4',
      ports: [{ name: '', port: 8080 }],
      endpoints: [{ addresses: [near], nodeName: 'node-1' }],
    }),
    metadata: { name: 'web', namespace: 'default', labels: { 'kubernetes.io/service-name': 'web' } },
  });
  const status = { conditions: [{ type: 'Ready', status: 'True' }] };
  const ref = { ...resources.nodes, namespace: '', name: 'node-2', subresource: 'status' };
  await client.patch(ref, { kind: 'merge', body: { status } });
  const lookUp = 'ip netns exec client timeout 2 nslookup -type=a ns.dns.cluster.local 10.96.0.10 || true';
  const paths = {
    dns: async () => (await node.run(lookUp)).includes('Name:'),
    nearPod: async () => (await node.get(`${near}:8080`, 'client')).startsWith('near'),
    farPod: async () => (await node.get(`${far}:8080`, 'client')).startsWith('far'),
    service: async () => (await node.get(`${service.spec?.clusterIP}:80`, 'client')).startsWith('near'),
    nodePort: async () => (await outside.get('192.168.77.1:30080')).startsWith('near'),
    outside: async () => (await node.get('192.168.77.9:8080', 'client')).startsWith('outside'),
  };
  /** Returns the names of the paths that real programs can take. */
  const openPaths = async (): Promise<string> => {
    const results = await Promise.all(Object.values(paths).map((works) => works()));
    return Object.keys(paths)
      .filter((_, index) => results[index])
      .join(' ');
  };
  const ending = new AbortController();
  t.teardown(() => ending.abort());
  const context = { clock: realClock, log: createLog(() => {}), signal: ending.signal };
  const site = {
    ...lab,
    node,
    other,
    openPaths,
    /** Whether a neighbour that has a route through the node reaches a pod without a node port. */
    isPodExposed: async (): Promise<boolean> => {
      await outside.run(`ip route replace ${near} via 192.168.77.1`);
      return (await outside.get(`${near}:8080`)).startsWith('near');
    },
    repairs: 0,
    /** Returns what `trivet status` would say about the first node's paths. */
    report: () => probes.problems().map(sentencesOf).join(' '),
    untilOpen: async (seconds = 60): Promise<void> => {
      const requireOpen = async (): Promise<true> => {
        const open = await openPaths();
        if (open !== allPaths) throw new Error(`only these are open: ${open}. ${site.report()}`);
        return true;
      };
      await until('all paths are open', requireOpen, seconds);
      await until('no problem is reported', () => site.report() === '', 60);
    },
    untilReported: (pattern: RegExp) =>
      until(`${pattern} is reported`, () => pattern.test(site.report()), 90),
  };
  const probes = probePaths({
    ...context,
    nodeName: 'node-1',
    podRanges: ['10.42.1.0/24'],
    dnsAddress: '10.96.0.10',
    informers: openInformers({ ...context, client, random: Math.random }),
    members: { isOnline: () => true, listen: () => {} },
    ask: node.ask,
    isForwarding: async () => (await node.run('cat /proc/sys/net/ipv4/ip_forward')) === '1',
    repair: () => {
      site.repairs += 1;
    },
    everyMilliseconds: 500,
  });
  await site.untilOpen();
  return site;
}

/**
 * Returns the first node as `trivet install` sees a host.
 * @param commandOf returns the command line that runs a program in the node's network; null if it is missing
 */
export function hostOf(
  { node }: Site,
  root: string,
  commandOf: (program: string) => readonly string[] | null,
): Host {
  return machineAt(root, {
    isRoot: true,
    architecture: process.arch,
    memoryBytes: 2e9,
    networks: () => [],
    run: (program, words) => {
      const command = commandOf(program);
      if (command === null) return { status: 127, output: `${program} is missing` };
      const enter = ['--target', String(node.pid), '--net', ...command, ...words];
      const { status, signal, stdout, stderr } = spawnSync('nsenter', enter, { encoding: 'utf8' });
      return { status: status ?? 1, output: stdout + stderr, hasCrashed: signal !== null };
    },
  });
}
