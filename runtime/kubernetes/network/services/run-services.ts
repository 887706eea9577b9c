/**
 * Keeps this node's rules for Services up to date. Reads Services, EndpointSlices and Nodes, and changes the
 * kernel through the helper. (pkg/proxy/nftables)
 */

import { networkInterfaces } from 'node:os';
import { messageOf } from '../../../base/message-of.ts';
import { type Problem, problemIf, problemOf, thisNode } from '../../../base/problems/problem.ts';
import { repeat } from '../../../base/repeat.ts';
import type { FloatingAddresses } from '../../../config/addons/address-pool.ts';
import type { ApiObject, NodeObject } from '../../api/objects/object-bytes.ts';
import type { Pod, Service } from '../../api/schemas/generated/types/api-core-v1.ts';
import type { RecordEvent } from '../../client/machinery/record-events.ts';
import { openWorkQueue } from '../../client/machinery/work-queue.ts';
import { keyOf, resources } from '../../client/object-ref.ts';
import { normalRange } from '../addresses.ts';
import type { NetworkContext } from '../context.ts';
import type { BackupServer } from '../dns/backup-server.ts';
import { lostMachines } from '../lost-machines.ts';
import { dnsAddressesOf, dnsListener, ingressSourceOf, type NodeRange } from '../node-network.ts';
import { type RelayOptions, runRelay } from '../relay/run-relay.ts';
import { clientAddressAnnotation, hasFlag } from '../service-annotations.ts';
import { serviceNetworks } from '../service-networks.ts';
import { AddressOwners } from './address-owners.ts';
import type { Viewpoint } from './choose-endpoints.ts';
import { dnsBackupElements } from './dns-rules.ts';
import { serveHealthChecks, serveProxyPages } from './health-checks.ts';
import { hasHostPorts, hostPortElements, hostPortsOwner } from './host-ports.ts';
import { ingressElements } from './ingress-elements.ts';
import { addressesOfNodes, conflictOfPod, conflictOfService, managementKeys } from './management-ports.ts';
import {
  linkElements,
  nodeAddressElements,
  podRangeElements,
  serviceRangeElements,
} from './node-elements.ts';
import { proxyMetrics } from './proxy-metrics.ts';
import { isForwarded, isOfGateway, whyIgnored, whyTooLarge } from './service-elements.ts';
import { table as tableName } from './service-rules.ts';
import { openServiceTable } from './service-table.ts';
import { nodePortAddresses } from './udp-routes.ts';

const zoneLabel = 'topology.kubernetes.io/zone';
/** The agent reads the machine's own addresses at this interval, because it is not told when they change. */
const interfacesMilliseconds = 5_000;
/** If the rules could not be written for this long, load balancers are told to avoid this node. */
const outdatedMilliseconds = 60_000;
const rules = 'rules';
/** The status names at most this many Services that have lost a port. */
const maxProblems = 20;

export interface ServicesOptions extends RelayOptions {
  readonly tell: RecordEvent;
  readonly dnsBackup: BackupServer;
  /** Resolves when `members` is reliable. Until then, the rules of the agent's previous run stay. */
  readonly probed: Promise<void>;
}

export function runServices(options: ServicesOptions): { readonly problems: () => readonly Problem[] } {
  const { informers, services, pods, members, clock, log, signal, ask } = options;
  const nodes = informers.of(resources.nodes);
  const tables = options.ranges.map((range) => openTable(options, range, () => queue.add(rules)));
  const relay = runRelay(options, () => {
    for (const key of services.keys()) changed.add(key);
    queue.add(rules);
  });
  let failure = '';
  const changed = new Set<string>();
  /** When each Service with outdated rules has changed. */
  const changedAt = new Map<string, number>();
  let view = viewOf(options, nodes.lister.all());
  const owners = new AddressOwners(
    (address) => view.floating.pool.includes(address),
    () => view.nodeAddresses,
  );
  let podLosses: readonly Problem[] = [];
  const isGateway = (key: string) => isOfGateway(services.service(key) ?? {});
  let writtenAtMilliseconds = Number.NEGATIVE_INFINITY;
  const age = () => clock.now() - writtenAtMilliseconds;
  const hasRules = () => age() < outdatedMilliseconds;
  serveHealthChecks({ ...options, hasRules });
  if (options.proxyHealthAddress !== undefined)
    serveProxyPages({
      ...options,
      host: options.proxyHealthAddress,
      hasRules,
      updatedAt: () => Math.max(0, clock.wallNow() - age()),
      isEligible: () => !nodes.lister.byKey(options.nodeName)?.metadata.deletionTimestamp,
    });

  const work = async (): Promise<void> => {
    // The first write replaces the DNS backup of the agent's previous run, and the agent may end right after.
    await Promise.all([
      services.synced,
      nodes.synced,
      pods?.synced,
      options.probed,
      relay.probed,
      options.dnsBackup.checked,
    ]);
    const [began, waiting] = [clock.now(), [...changedAt]];
    const all = nodes.lister.all();
    const next = viewOf(options, all);
    if (next.key !== view.key) for (const key of services.keys()) changed.add(key);
    view = next;
    const { podRanges } = view;
    const interfaces = (options.interfaces ?? networkInterfaces)();
    const localPods = pods?.lister.all() ?? [];
    const keys = [...owners.update([...changed].map((key) => [key, services.service(key)]))];
    changed.clear();
    const ownAddresses = addressesOfNodes(all.filter((node) => keyOf(node) === options.nodeName));
    podLosses = localPods.flatMap((pod) =>
      problemIf('HostPortTaken', `Pod ${keyOf(pod)}`, owners.explainLossOfPod(pod, ownAddresses)),
    );
    tellConflicts(
      options,
      all,
      keys.flatMap((key) => services.service(key) ?? []),
    );
    for (const table of tables) {
      table.put('(nodes)', podRangeElements(table.family, podRanges));
      table.put('(node addresses)', nodeAddressElements(table.family, addressesOfNodes(all)));
      table.put('(service ranges)', serviceRangeElements(table.family, serviceNetworks(options)));
      table.put('(links)', linkElements(table.family, interfaces));
      table.put('(ingress)', ingressElements(table.family, { ...view, nodes: all, owners, isGateway }));
      table.put('(dns)', dnsBackupElements(table.dns, options.dnsBackup.address()));
      table.put(
        hostPortsOwner,
        hostPortElements(
          table.family,
          localPods,
          [...podRanges, ...serviceNetworks(options), `${dnsListener}/32`],
          (address, port) => owners.isTaken(address, port) || view.managementKeys.has(`${address} . ${port}`),
        ),
      );
      for (const key of keys)
        table.putService(key, services.service(key), services.slices(key), {
          ...view,
          relayMarks: hasFlag(services.service(key) ?? {}, clientAddressAnnotation)
            ? relay.marks()
            : undefined,
          isTaken: (address, port) => owners.ownerOf(address, port)?.key !== key,
        });
    }
    for (const table of tables) await table.write(table.send);
    failure = '';
    writtenAtMilliseconds = clock.now();
    proxyMetrics.syncs.of().observe((writtenAtMilliseconds - began) / 1000);
    proxyMetrics.lastSync.of().observe(clock.wallNow() / 1000);
    for (const [key, at] of waiting) {
      proxyMetrics.programming.of().observe((writtenAtMilliseconds - at) / 1000);
      changedAt.delete(key);
    }
    // Delete conntrack entries only after the rules have changed. Otherwise, the next packets of these
    // connections would go to the old endpoint again.
    for (const table of tables) {
      await table.forgetStale(nodePortAddresses(table.family, interfaces), async (input) => {
        await ask({ operation: 'forgetStaleConnections', input });
      });
    }
  };
  const queue = openWorkQueue({
    clock,
    workers: 1,
    work,
    signal,
    onFailure: (_key, error, retryInMs) => {
      proxyMetrics.failures.of().add();
      if (!hasRules()) failure = messageOf(error).replace(/\n.*/s, '');
      const fields = { error: messageOf(error), retryInMs: Math.round(retryInMs) };
      log.warn(fields, 'the rules for Services could not be written; trying again');
    },
  });
  services.listen((key) => {
    changed.add(key);
    if (!changedAt.has(key)) changedAt.set(key, clock.now());
    queue.add(rules);
  });
  nodes.listen(() => queue.add(rules));
  members.listen(() => queue.add(rules));
  options.dnsBackup.listen(() => queue.add(rules));
  pods?.listen(({ old, next }) => {
    if (hasHostPorts((next ?? old) as Pod)) queue.add(rules);
    if (next && !old) tellConflict(options, next, conflictOfPod(next, options.managementPorts ?? []));
  });
  void repeat({ clock, signal, everyMilliseconds: interfacesMilliseconds }, () => queue.add(rules));
  return {
    problems: () => [
      ...[...owners.losses]
        .slice(0, maxProblems)
        .map(([key, text]) => problemOf('ServiceAddressTaken', `Service ${key}`, text)),
      ...podLosses.slice(0, maxProblems),
      ...problemIf(
        'ServiceRulesRefused',
        thisNode,
        failure && `This node cannot write its rules for Services. The reason: ${failure}`,
      ),
    ],
  };
}

/** Each node reports only the conflicts with its own addresses. */
function tellConflicts(
  options: ServicesOptions,
  nodes: readonly NodeObject[],
  services: readonly Service[],
): void {
  const own = nodes.filter((node) => keyOf(node) === options.nodeName);
  const { clusterRanges, managementKeys: keys } = viewOf(options, own);
  for (const service of services) {
    const message = whyTooLarge(service, options.services.slices(keyOf(service)));
    if (message === null) tellConflict(options, service, conflictOfService(service, keys, clusterRanges));
    else if (isForwarded(service))
      void options.tell(service as ApiObject, { type: 'Warning', reason: 'TooManyRules', message });
    const ignored = whyIgnored(service);
    if (ignored !== null)
      void options.tell(service as ApiObject, {
        type: 'Warning',
        reason: 'AnnotationIgnored',
        message: ignored,
      });
  }
}

function tellConflict({ tell }: ServicesOptions, about: Pod | Service, message: string | null): void {
  if (message !== null) void tell(about as ApiObject, { type: 'Warning', reason: 'PortReserved', message });
}

function openTable(
  { serviceRanges, tunnel, managementPorts = [], tables }: ServicesOptions,
  { family, nodeAddress, ingressSource }: NodeRange,
  wake: () => void,
) {
  const own = serviceRanges.filter((range) => normalRange(range)?.family === family);
  const [service] = dnsAddressesOf(own);
  // The DNS server listens only on an IPv4 address.
  const dns = service === undefined || family !== 'ip' ? null : { service, listener: dnsListener };
  const table = openServiceTable({ family, nodeAddress, ingressSource, dns, tunnel, managementPorts });
  const name = `${family} ${tableName}`;
  const write = tables.keep(name, () => {
    table.forget();
    wake();
  });
  return { family, dns, ...table, send: (input: string) => write(input, [name]) };
}

interface View extends Required<Omit<Viewpoint, 'isTaken' | 'relayMarks'>> {
  readonly floating: FloatingAddresses;
  readonly nodeAddresses: ReadonlySet<string>;
  /** A text that changes whenever the zone, the lost machines or the machines' addresses change. */
  readonly key: string;
}

function viewOf(
  {
    nodeName,
    members,
    managementPorts = [],
    serviceRanges,
    sharesServiceRange,
    floating: readFloating,
  }: NetworkContext,
  nodes: readonly NodeObject[],
): View {
  const { isLost, key } = lostMachines(nodes, nodeName, members);
  const own = nodes.find((node) => keyOf(node) === nodeName);
  const zone = own?.metadata.labels?.[zoneLabel] ?? '';
  const floating = readFloating?.() ?? { pool: [] };
  const addresses = addressesOfNodes(nodes);
  const keys = managementKeys(addresses.concat(floating.cluster ?? []), managementPorts);
  const podRanges = nodes.flatMap((node) => node.spec?.podCIDRs ?? []);
  // In a shared range, an external address may really be one of the site's network.
  const clusterRanges = serviceRanges
    .filter((range) => range.includes(':') || !sharesServiceRange?.())
    .concat(podRanges)
    .sort();
  return {
    nodeName,
    zone,
    isLost,
    clusterRanges,
    podRanges,
    floating,
    nodeAddresses: new Set(addresses),
    ingressAddresses: (own?.spec?.podCIDRs ?? []).flatMap((range) => ingressSourceOf(range) ?? []),
    managementKeys: keys,
    key: `${zone} ${key} ${[...keys, ...addresses].sort()} ${clusterRanges} ${floating.pool}`,
  };
}
