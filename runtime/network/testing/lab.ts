/** A cluster of two simulated machines that run the pod network, with a real API server. */
import path from 'node:path';
import type { Test } from 'tap';
import type { ApiObject } from '../../apiserver/objects/object-bytes.ts';
import { usualRanges } from '../../cluster-network.ts';
import type { ApiClient } from '../../controllers/client/api-client.ts';
import { resources } from '../../controllers/client/places.ts';
import { realClock } from '../../controllers/machinery/clock.ts';
import { openInformers } from '../../controllers/machinery/informers.ts';
import { openCluster } from '../../controllers/testing/open-cluster.ts';
import { createLog } from '../../logging/log.ts';
import { dnsListener, rangesOfNode } from '../node-network.ts';
import { runNetwork } from '../run-network.ts';
import { readLinks } from '../tunnel/mtu.ts';
import { type Machine, startMachines } from './machines.ts';

export interface Lab {
  readonly client: ApiClient;
  /** The machines of the cluster. Their Nodes are `node-1` and `node-2`. */
  readonly machines: readonly [Machine, Machine];
  /** A machine of the same network that does not belong to the cluster. */
  readonly outside: Machine;
  /** Tells both nodes which machines the cluster has lost. */
  readonly setLost: (...nodeNames: readonly string[]) => void;
  /** Tells both nodes that a network outside of the cluster uses addresses of the Service range. */
  readonly shareServiceRange: () => void;
  /** The lines of both nodes' logs. */
  readonly warnings: readonly string[];
}

export interface LabOptions {
  /** The machine's addresses on the switch. Default: one of each family. */
  readonly addressesOf?: (number: number) => readonly string[];
}

const outsideNumber = 9;

function rangesOf(number: number): readonly string[] {
  return [`10.42.${number}.0/24`, `fd42:0:0:${number}::/64`];
}

function bothFamilies(number: number): readonly string[] {
  return [`192.168.77.${number}/24`, `fd77::${number}/64`];
}

export async function startLab(t: Test, { addressesOf = bothFamilies }: LabOptions = {}): Promise<Lab> {
  const { client } = await openCluster(t);
  const [first, second, outside] = (await startMachines(
    t,
    [1, 2, outsideNumber].map((number) => ({
      addresses: addressesOf(number),
      pods: rangesOf(number).map((pods, index) => ({
        pods,
        node: rangesOfNode(rangesOf(number))[index]?.nodeAddress ?? '',
      })),
    })),
  )) as [Machine, Machine, Machine];
  const machines = [first, second] as const;
  let lost: readonly string[] = [];
  let isShared = false;
  const listeners: (() => void)[] = [];
  const warnings: string[] = [];
  const log = createLog((line) => void warnings.push(line));
  const ending = new AbortController();
  t.teardown(() => ending.abort());
  await client.create(resources.namespaces, object('Namespace', 'default', {})).catch(() => {});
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
    await machine.provideTunnel();
    const informers = openInformers({
      client,
      clock: realClock,
      random: Math.random,
      log,
      signal: ending.signal,
    });
    const dnsPorts = Promise.withResolvers<readonly number[]>();
    runNetwork({
      nodeName: name,
      podRanges,
      serviceRanges: [usualRanges.services],
      sharesServiceRange: () => isShared,
      api: client,
      informers,
      pods: informers.of(resources.pods, { fieldSelector: `spec.nodeName=${name}` }),
      members: {
        isOnline: (other) => !lost.includes(other),
        listen: (listener) => void listeners.push(listener),
      },
      ask: machine.ask,
      // This process is outside of the machines' network, so it cannot probe them. Nodes that have never
      // answered a probe count as online.
      probe: async () => false,
      interfaces: () => machine.interfaces(),
      links: (names) => readLinks(names, `/proc/${machine.pid}/root`),
      dns: {
        sockets: [{ protocol: 'udp', address: '127.0.0.1', port: 0 }],
        nameServers: () => [],
        onPorts: dnsPorts.resolve,
      },
      keyFile: path.join(machine.directory, 'wireguard.key'),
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
  return { client, machines, outside, setLost, shareServiceRange, warnings };
}

export function object(kind: string, name: string, more: object): ApiObject {
  const namespace = kind === 'Node' || kind === 'Namespace' ? {} : { namespace: 'default' };
  const apiVersion = kind === 'EndpointSlice' ? 'discovery.k8s.io/v1' : 'v1';
  return { kind, apiVersion, metadata: { name, ...namespace }, ...more } as ApiObject;
}
