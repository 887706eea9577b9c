/**
 * Runs the network of this node's pods: Services, connections to the pods of other nodes, and the cluster's
 * DNS server. All parts read only local data, so they work without a quorum. When the agent ends, its rules
 * and routes stay in the kernel.
 */

import { readTunnelName, saveTunnelName, tunnelKeyFile } from '../../base/files/tunnel-files.ts';
import type { ApiClient } from '../client/api-client.ts';
import { eventRecorder } from '../client/machinery/record-events.ts';
import { type BlockingOptions, runBlocking } from './blocking/run-blocking.ts';
import type { NetworkContext } from './context.ts';
import { type BackupTransport, followBackupServer } from './dns/backup-server.ts';
import type { DnsOptions } from './dns/run-dns.ts';
import { runDns } from './dns/run-dns.ts';
import { type KeptTables, keepTables } from './kept-tables.ts';
import { ingressSourceOf, type NodeRange, rangesOfNode } from './node-network.ts';
import { type Machines, type Probe, probeNodes, probePort } from './node-probes.ts';
import { openServiceIndex, type ServiceIndex } from './service-index.ts';
import { runServices } from './services/run-services.ts';
import { silence } from './services/service-rules.ts';
import { runTunnel } from './tunnel/run-tunnel.ts';

export interface NetworkOptions
  extends Omit<NetworkContext, 'ranges' | 'services' | 'tables'>,
    Pick<BlockingOptions, 'blocked'> {
  /** The `spec.podCIDRs` of this node. The first address of each range must already be on `lo`. */
  readonly podRanges: readonly string[];
  /** Default: a connection to another node's address in the pod network. */
  readonly probe?: Probe;
  readonly api: ApiClient;
  /** The directory for this node's WireGuard key. */
  readonly dataDirectory: string;
  readonly dns: Pick<DnsOptions, 'sockets' | 'nameServers' | 'isInternal' | 'namespaceOf' | 'onPorts'> & {
    /** Default: UDP sockets. */
    readonly backup?: BackupTransport;
  };
}

/** The parts that addons use too. */
export interface SharedNetwork {
  readonly ranges: readonly NodeRange[];
  /** The ingress must connect to pods from these addresses, one for each of `ranges`. They are on `lo`. */
  readonly ingressSources: readonly string[];
  readonly services: ServiceIndex;
  readonly tables: KeptTables;
  /** The addresses of `.local` names for this node's pods. The component `local-names` fills it. */
  readonly siteNames: Map<string, readonly string[]>;
  /** Tells which machines answer. `lostMachines` applies this to endpoints. */
  readonly machines: Machines;
}

export type RunningNetwork = ReturnType<typeof runNetwork>;

/** Returns at once, and runs until `signal` aborts. */
export function runNetwork(options: NetworkOptions) {
  const { podRanges, informers, dns, dataDirectory, ask } = options;
  const tunnel = readTunnelName(dataDirectory);
  saveTunnelName(dataDirectory, tunnel);
  const ranges = rangesOfNode(podRanges);
  const members = probeNodes(options, options.probe);
  const tables = keepTables(options);
  const context = { ...options, tunnel, members, ranges, tables, services: openServiceIndex(informers) };
  const { repair: repairTunnel, mtu } = runTunnel({ ...context, keyFile: tunnelKeyFile(dataDirectory) });
  const blocking = runBlocking(context);
  let isListening = false;
  const { problems } = runServices({
    ...context,
    tell: eventRecorder({ ...options, client: options.api, component: 'trivet-network' }),
    tunnelMtu: mtu,
    probed: members.probed,
    dnsBackup: followBackupServer(context, () => isListening, dns.backup),
  });
  const siteNames = new Map<string, readonly string[]>();
  const onPorts = (ports: readonly number[]): void => {
    isListening = true;
    dns.onPorts?.(ports);
  };
  runDns({ ...context, ...dns, siteNames, onPorts });
  const ingressSources = podRanges.flatMap((range) => ingressSourceOf(range) ?? []);
  return {
    shared: { ranges, ingressSources, siteNames, tables, services: context.services, machines: members },
    blocking,
    problems,
    /** Writes the tunnel's settings and routes again. */
    repairTunnel,
    isRunning: members.isRunning,
    /** Makes the other nodes drop the endpoints of this machine, because it shuts down. */
    leave: async () => {
      await ask({ operation: 'nft', input: ranges.map((range) => silence(range, probePort)).join('') });
    },
  };
}
