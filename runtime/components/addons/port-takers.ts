/**
 * Reports objects that take an addon's port on this node. The kernel forwards their traffic before the addon
 * sees it. They keep the port, because they may have had it before the addon was enabled.
 */

import { floatingAddresses } from '../../config/addons/address-pool.ts';
import type { Pod, Service } from '../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { keyOf } from '../../kubernetes/client/object-ref.ts';
import { statusAddresses } from '../../kubernetes/network/services/address-owners.ts';
import { hostPortsOf } from '../../kubernetes/network/services/host-ports.ts';
import { everyPortOf } from '../../kubernetes/network/services/port-ranges.ts';
import { isServedByHost, loadBalancerAddresses } from '../../kubernetes/network/services/service-elements.ts';
import type { NodeNetwork } from '../../kubernetes/node/network/node-network.ts';
import { ownHosts } from '../../peers/own-hosts.ts';
import type { NodeServices } from '../component.ts';
import { hasEnded } from '../problems/application-problems.ts';

/** Returns a function that names the objects that take a TCP port, such as `the Service shop/web`. */
export function followPortTakers({ runningNode, config }: Pick<NodeServices, 'runningNode' | 'config'>) {
  let network: NodeNetwork | null = null;
  return (port: number): { readonly services: readonly string[]; readonly pods: readonly string[] } => {
    void runningNode()?.network.then((started) => {
      network = started;
    });
    const { services, pods } = network ?? {};
    const keys = [...(services?.keys() ?? [])];
    // Other addons answer at the addresses of the ingress too. Its own ports cannot be taken there.
    const { pool } = floatingAddresses(config());
    const ofIngress = keys
      .flatMap((key) => services?.service(key) ?? [])
      .filter((one) => isServedByHost(one) && !one.spec?.ports?.some((own) => own.port === port))
      .flatMap(statusAddresses)
      .filter((address) => pool.includes(address));
    const hosts = [...ownHosts(), ...ofIngress, config().cluster.address ?? ''];
    return {
      services: keys
        .filter((key) => takesPort(services?.service(key) ?? {}, hosts, port))
        .map((key) => `the Service ${key}`),
      pods: (pods?.lister.all() ?? [])
        .filter((one) => hasHostPort(one, port))
        .map((one) => `the pod ${keyOf(one)}`),
    };
  };
}

function takesPort(service: Service, hosts: readonly string[], wanted: number): boolean {
  const addresses = [...(service.spec?.externalIPs ?? []), ...loadBalancerAddresses(service)];
  const isHere = addresses.some((address) => hosts.includes(address));
  return everyPortOf(service).some(
    ({ port, nodePort, protocol = 'TCP' }) =>
      protocol === 'TCP' && (nodePort === wanted || (isHere && port === wanted)),
  );
}

function hasHostPort(pod: Pod, port: number): boolean {
  if (hasEnded(pod)) return false;
  return hostPortsOf(pod).some(({ hostPort, protocol = 'TCP' }) => hostPort === port && protocol === 'TCP');
}

/** Returns at most one sentence. */
export function explainTakers(addon: string, port: number, takers: readonly string[]): readonly string[] {
  if (takers.length === 0) return [];
  const names = takers.toSorted().slice(0, 3).join(' and ');
  return [
    `Port ${port} leads to ${names}, and not to the ${addon}. Give the application another port or address.`,
  ];
}
