/** Follows the Services with floating addresses on this node. Works without a quorum. */

import { familyOf } from '../../base/ip-address.ts';
import { repeat } from '../../base/repeat.ts';
import { poolEntries, poolOf } from '../../config/addons/address-pool.ts';
import { addonSettings } from '../../config/addons/list.ts';
import type { Pod } from '../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { resources } from '../../kubernetes/client/object-ref.ts';
import { lostMachines } from '../../kubernetes/network/lost-machines.ts';
import { isServedByHost } from '../../kubernetes/network/services/service-elements.ts';
import type { NodeNetwork } from '../../kubernetes/node/network/node-network.ts';
import type { ComponentContext } from '../component.ts';
import { isLeaving } from '../nodes/rollout-marks.ts';
import { type Backed, canHandOver, canServe } from './can-serve.ts';
import type { Wanted } from './floating/address-keeper.ts';
import { readListeningPorts } from './listening-ports.ts';
import { floatingAddressesOf, isExcluded } from './own-services.ts';

export interface FollowedServices {
  readonly wanted: () => Wanted;
  /** The addresses that another node must take, because this one is about to restart. */
  readonly leaving: () => readonly string[];
  /** The keys of the Services at an address. */
  readonly at: (address: string) => readonly string[];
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
