/** Follows the Services with floating addresses on this node. Works without a quorum. */

import { open } from '../../base/host/async-files.ts';
import { familyOf } from '../../base/ip-address.ts';
import { repeat } from '../../base/repeat.ts';
import { poolEntries, poolOf } from '../../config/addons/address-pool.ts';
import { addonSettings } from '../../config/addons/list.ts';
import type { Pod, Service } from '../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import type { EndpointSlice } from '../../kubernetes/api/schemas/generated/types/api-discovery-v1.ts';
import { resources } from '../../kubernetes/client/object-ref.ts';
import { lostMachines } from '../../kubernetes/network/lost-machines.ts';
import {
  candidatesOf,
  chooseAnywhere,
  chooseServing,
  type Viewpoint,
} from '../../kubernetes/network/services/choose-endpoints.ts';
import { isServedByHost } from '../../kubernetes/network/services/service-elements.ts';
import type { NodeNetwork } from '../../kubernetes/node/network/node-network.ts';
import type { ComponentContext } from '../component.ts';
import { isLeaving } from '../nodes/rollout-marks.ts';
import type { Wanted } from './floating/address-keeper.ts';
import { floatingAddressesOf, isExcluded } from './own-services.ts';
import { isLocal } from './sharing.ts';

export interface FollowedServices {
  readonly wanted: () => Wanted;
  /** The addresses that another node must take, because this one is about to restart. */
  readonly leaving: () => readonly string[];
  /** The keys of the Services at an address. */
  readonly at: (address: string) => readonly string[];
}

interface Backed {
  readonly service: Service;
  /** Only those of the address's family. */
  readonly slices: readonly EndpointSlice[];
}

/** Resolves when the node knows its Services. */
export async function followServices(
  context: ComponentContext,
  network: NodeNetwork,
): Promise<FollowedServices> {
  const { config, members, guard, clock, signal } = context;
  const { services, pods, machines, nodeName } = network;
  const nodes = network.informers.of(resources.nodes);
  await Promise.all([services.synced, nodes.synced, pods.synced, machines.probed]);
  const floating = new Map<string, readonly (Backed & { readonly address: string })[]>();
  let listening = await readListeningPorts();
  let wanted: Wanted | null = null;
  let leaving: readonly string[] = [];
  services.listen(
    guard((key) => {
      const service = services.service(key) ?? {};
      const backed = floatingAddressesOf(service).map((address) => {
        const slices = services.slices(key).filter(({ addressType }) => addressType === familyOf(address));
        return { address, service, slices };
      });
      if (floating.delete(key) || backed.length > 0) wanted = null;
      if (backed.length > 0) floating.set(key, backed);
    }),
  );
  const everyMilliseconds = () => Math.max(1_000, config().datastore.electionMilliseconds);
  void repeat({ clock, signal, everyMilliseconds, waitsFirst: true }, async () => {
    if ([...floating.values()].flat().some(({ service }) => isServedByHost(service)))
      listening = await readListeningPorts();
    wanted = null;
  });
  const observe = (): Wanted => {
    const pool = new Set(poolOf(poolEntries(addonSettings(config(), 'load-balancer'))));
    pool.delete(config().cluster.address ?? '');
    const view = {
      nodeName,
      zone: '',
      isLost: lostMachines(nodes.lister.all(), nodeName, machines).isLost,
      hasQuorum: !network.quorum.isLost,
      listens: (port: number) =>
        listening.has(port) && !pods.lister.all().some((pod) => usesHostPort(pod, port)),
    };
    const isAllowed = !isExcluded(nodes.lister.byKey(nodeName)) && members.ownRole() !== 'refused';
    const all = [...Map.groupBy([...floating.values()].flat(), ({ address }) => address)].filter(
      ([address]) => pool.has(address),
    );
    const hasHeir = nodes.lister
      .all()
      .some((node) => !isLeaving(node) && !isExcluded(node) && !view.isLost(node.metadata.name ?? '', ''));
    const leaves = view.hasQuorum && hasHeir && isLeaving(nodes.lister.byKey(nodeName));
    leaving = all.flatMap(([address, sharers]) => (leaves && canHandOver(sharers, view) ? address : []));
    return new Map(all.map(([address, sharers]) => [address, isAllowed && canServe(sharers, view)]));
  };
  return {
    wanted: () => (wanted ??= observe()),
    leaving: () => leaving,
    at: (address) =>
      [...floating].flatMap(([key, all]) => (all.some((one) => one.address === address) ? key : [])).sort(),
  };
}

function usesHostPort({ spec, status }: Pod, port: number): boolean {
  if (['Succeeded', 'Failed'].includes(status?.phase ?? '')) return false;
  return [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])]
    .flatMap(({ ports = [] }) => ports)
    .some(({ hostPort, protocol = 'TCP' }) => hostPort === port && protocol === 'TCP');
}

/** Finds the TCP ports at which programs of the host listen on all addresses, without connecting to them. */
async function readListeningPorts(): Promise<ReadonlySet<number>> {
  const text = (await Promise.all(['/proc/net/tcp', '/proc/net/tcp6'].map(readListeners))).join('\n');
  return new Set(
    [...text.matchAll(/: 0+:(\w{4}) \S+ 0A /g)].map(([, port = '']) => Number.parseInt(port, 16)),
  );
}

/** The kernel lists listeners (state 0A) first. The connections after them can be very many. */
async function readListeners(file: string): Promise<string> {
  // The file is missing if IPv6 is switched off.
  const handle = await open(file).catch(() => null);
  const buffer = Buffer.allocUnsafe(1024);
  let text = '';
  try {
    while (handle !== null && !/:\w{4} 0[^A] /.test(text)) {
      const { bytesRead } = await handle.read(buffer);
      if (bytesRead === 0) break;
      text += buffer.toString('latin1', 0, bytesRead);
    }
    return text;
  } finally {
    await handle?.close();
  }
}

interface NodeView extends Viewpoint {
  readonly hasQuorum: boolean;
  /** Whether a program of the host, and no pod, gets the connections to this port. */
  readonly listens: (port: number) => boolean;
}

export function canServe(sharers: readonly Backed[], view: NodeView): boolean {
  const bound = sharers.filter(({ service }) => isLocal(service) || isServedByHost(service));
  if (bound.length > 0) return bound.every((one) => reaches(one, view));
  // Without any endpoint the holder refuses connections, which is clearer than silence. But a node that is
  // cut off leaves the address to one that has pods.
  return view.hasQuorum || sharers.some((one) => reaches(one, view));
}

/** Whether the address is of use on another node. With the policy `Local`, it follows the pods instead. */
export function canHandOver(sharers: readonly Backed[], view: NodeView): boolean {
  const isLost: NodeView['isLost'] = (node, address) => node === view.nodeName || view.isLost(node, address);
  return sharers.every(
    ({ service, slices }) =>
      !isLocal(service) ||
      isServedByHost(service) ||
      (service.spec?.ports ?? []).some(({ name = '', protocol = 'TCP' }) =>
        candidatesOf(slices, name, protocol, { ...view, isLost }).some(({ isReady }) => isReady),
      ),
  );
}

function reaches({ service, slices }: Backed, view: NodeView): boolean {
  const ports = service.spec?.ports ?? [];
  if (isServedByHost(service)) return ports.every(({ port }) => view.listens(port));
  return ports.some(({ name = '', protocol = 'TCP' }) => {
    const all = candidatesOf(slices, name, protocol, view);
    // A terminating pod keeps the address here only while no other node has a ready one.
    if (isLocal(service)) return chooseServing(all).some((endpoint) => endpoint.isLocal);
    return chooseAnywhere(all, view.zone).length > 0;
  });
}
