/** A cluster of simulated machines that run the pod network, with a real API server. */

import { writeFileSync } from 'node:fs';
import type { Test } from 'tap';
import { realClock } from '../../../base/clock.ts';
import { ipv6Ranges, relayPort, usualRanges } from '../../../base/cluster-network.ts';
import { tunnelKeyFile } from '../../../base/files/tunnel-files.ts';
import type { AskHelper } from '../../../base/helper.ts';
import { createLog } from '../../../base/logging/log.ts';
import { readDestinations } from '../../../config/blocked-destinations.ts';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { openInformers } from '../../client/machinery/informers.ts';
import { resources } from '../../client/object-ref.ts';
import { openCluster } from '../../controllers/testing/open-cluster.ts';
import { forwardingRules } from '../boundary/forwarding-rules.ts';
import { dnsListener, rangesOfNode } from '../node-network.ts';
import { type NetworkOptions, type RunningNetwork, runNetwork } from '../run-network.ts';
import { readLinks } from '../tunnel/mtu.ts';
import { type Machine, startMachines } from './machines.ts';

export interface Lab {
  readonly client: ApiClient;
  /** The machines of the cluster. Their Nodes are `node-1`, `node-2` and so on. */
  readonly machines: readonly [Machine, Machine, ...Machine[]];
  /** A machine of the same network that does not belong to the cluster. */
  readonly outside: Machine;
  /** Tells both nodes which machines the cluster has lost. */
  readonly setLost: (...nodeNames: readonly string[]) => void;
  /** Tells both nodes that a network outside of the cluster uses addresses of the Service range. */
  readonly shareServiceRange: () => void;
  readonly networks: readonly RunningNetwork[];
  /** The lines of both nodes' logs. */
  readonly warnings: readonly string[];
}

export interface LabOptions extends Pick<NetworkOptions, 'floating'> {
  /** Default: 2. */
  readonly nodeCount?: 2 | 3;
  /** The machine's addresses on the switch. Default: one of each family. */
  readonly addressesOf?: (number: number) => readonly string[];
  /** The setting `cluster.blockedForPods`. Default: none. */
  readonly blocked?: () => readonly string[];
  /** Whether `node.forwarding` lets the switch's network reach the pods. Default: false. */
  readonly routesToPods?: boolean;
  /** Tells a node whether the other one's DNS server can be its backup. */
  readonly dnsAnswers?: () => Promise<boolean>;
  /** Gets the nodes' heartbeats, which do not reach their kernels. */
  readonly onHeartbeat?: (number: number) => void;
  /** The port of a node's DNS server, on the loopback of this process. Default: a free one. */
  readonly dnsPortOf?: (number: number) => number;
  /** Whether the nodes' writes to the API never end, as without a quorum. */
  readonly isReadOnly?: boolean;
  /** Replaces the helper's `nft` by this program of the test's host. */
  readonly nft?: string;
  /** Runs on each machine before its network starts. */
  readonly prepareMachine?: (machine: Machine) => Promise<unknown>;
  /** Creates objects before the nodes start. */
  readonly prepare?: (client: ApiClient) => Promise<unknown>;
}

const outsideNumber = 9;

function rangesOf(number: number): readonly string[] {
  return [`10.42.${number}.0/24`, `fd42:0:0:${number}::/64`];
}

function bothFamilies(number: number): readonly string[] {
  return [`192.168.77.${number}/24`, `fd77::${number}/64`];
}

export async function startLab(t: Test, options: LabOptions = {}): Promise<Lab> {
  const { addressesOf = bothFamilies, blocked, dnsAnswers = async () => false, isReadOnly = false } = options;
  const networks: RunningNetwork[] = [];
  const { client } = await openCluster(t);
  const [outside, ...machines] = (await startMachines(
    t,
    [outsideNumber, ...[1, 2, 3].slice(0, options.nodeCount ?? 2)].map((number) => ({
      addresses: addressesOf(number),
      pods: rangesOf(number).map((pods, index) => ({
        pods,
        node: rangesOfNode(rangesOf(number))[index]?.nodeAddress ?? '',
      })),
    })),
  )) as [Machine, Machine, Machine, ...Machine[]];
  let lost: readonly string[] = [];
  let isShared = false;
  const listeners: (() => void)[] = [];
  const warnings: string[] = [];
  const log = createLog((line) => void warnings.push(line));
  const ending = new AbortController();
  t.teardown(() => ending.abort());
  await client.create(resources.namespaces, object('Namespace', 'default', {})).catch(() => {});
  await options.prepare?.(client);
  for (const [index, machine] of machines.entries()) {
    const number = index + 1;
    const name = `node-${number}`;
    const podRanges = rangesOf(number);
    const addresses = addressesOf(number).map((text) => ({
      type: 'InternalIP',
      address: text.split('/')[0],
    }));
    await client.create(
      resources.nodes,
      object('Node', name, { spec: { podCIDR: podRanges[0], podCIDRs: podRanges }, status: { addresses } }),
    );
    // The second node was installed by version 0.2.0.
    if (number === 2) writeFileSync(tunnelKeyFile(machine.directory), '');
    const tunnel = number === 2 ? 'wg0' : 'trivet0';
    await machine.provideTunnel(tunnel);
    const informers = openInformers({
      client,
      clock: realClock,
      random: Math.random,
      log,
      signal: ending.signal,
    });
    await options.prepareMachine?.(machine);
    const ask: AskHelper = (request) =>
      options.nft && request.operation === 'nft'
        ? machine.runInNetwork(options.nft, ['-f', '-'], request.input).then(() => ({}))
        : machine.ask(request);
    const exceptions = options.routesToPods ? [{ from: 'eth0', to: 'pods' }] : [];
    await ask({ operation: 'nft', input: forwardingRules({ tunnel, exceptions, ownFamilies: [] }) });
    const dnsPorts = Promise.withResolvers<readonly number[]>();
    networks[index] = runNetwork({
      nodeName: name,
      podRanges,
      serviceRanges: [usualRanges.services, ipv6Ranges.services],
      floating: options.floating,
      managementPorts: [6443, 7443],
      sharesServiceRange: () => isShared,
      api: isReadOnly ? { ...client, patch: () => new Promise(() => {}) } : client,
      blocked: () => blocked?.()?.flatMap((entry) => readDestinations(entry, 7443) ?? []) ?? [],
      informers,
      pods: informers.of(resources.pods, { fieldSelector: `spec.nodeName=${name}` }),
      members: {
        isOnline: (other) => !lost.includes(other),
        listen: (listener) => void listeners.push(listener),
      },
      ask,
      hasIPv6: () => machine.hasIPv6,
      // This process is outside of the machines' network, so only the relay gets real probes. Nodes that
      // have never answered a probe count as online.
      probe: async (address, port) =>
        port === relayPort && /refused/.test(await machine.get(`${address}:${port}`)),
      interfaces: () => machine.interfaces(),
      links: (names) => readLinks(names, `/proc/${machine.pid}/root`),
      dns: {
        sockets: [{ protocol: 'udp', address: '127.0.0.1', port: options.dnsPortOf?.(number) ?? 0 }],
        nameServers: () => [],
        backup: { answers: dnsAnswers, sendHeartbeat: () => options.onHeartbeat?.(number) },
        onPorts: dnsPorts.resolve,
      },
      dataDirectory: machine.directory,
      clock: realClock,
      log,
      signal: ending.signal,
    });
    const [dnsPort = 0] = await dnsPorts.promise;
    await machine.relayDns(dnsListener, dnsPort);
  }
  const setLost = (...nodeNames: readonly string[]): void => {
    lost = nodeNames;
    for (const listener of listeners) listener();
  };
  const shareServiceRange = (): void => {
    isShared = true;
  };
  return { client, machines, outside, networks, setLost, shareServiceRange, warnings };
}

export function object(kind: string, name: string, more: object): ApiObject {
  const namespace = kind === 'Node' || kind === 'Namespace' ? {} : { namespace: 'default' };
  const apiVersion = kind === 'EndpointSlice' ? 'discovery.k8s.io/v1' : 'v1';
  return { kind, apiVersion, metadata: { name, ...namespace }, ...more } as ApiObject;
}
