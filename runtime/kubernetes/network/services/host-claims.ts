/** Reads the ports that pods have at their nodes. Pure. */
import { isLoopback } from '../../../base/ip-address.ts';
import { objectAt } from '../../api/objects/read-path.ts';
import type { Pod, PodSpec } from '../../api/schemas/generated/types/api-core-v1.ts';
import { normalAddress } from '../addresses.ts';

/** Returns a port in the form of `nft`. */
export function portKey(port: number, protocol = 'TCP'): string {
  return `${protocol.toLowerCase()} . ${port}`;
}

/** Returns the ports that a pod, or the pods of a workload, have at their node. With `hostNetwork`, all. */
export function hostClaimsOf(object: object): readonly { readonly port: string; readonly address: string }[] {
  const template = objectAt(object, 'spec', 'template', 'spec');
  const spec = ('containers' in template ? template : objectAt(object, 'spec')) as Partial<PodSpec>;
  if (['Succeeded', 'Failed'].includes((object as Pod).status?.phase ?? '')) return [];
  return [...(spec.initContainers ?? []), ...(spec.containers ?? [])]
    .flatMap(({ ports = [] }) => ports)
    .flatMap(({ containerPort, hostPort = spec.hostNetwork ? containerPort : 0, hostIP = '', protocol }) => {
      const address = ['0.0.0.0', '::'].includes(hostIP) ? '' : (normalAddress(hostIP)?.text ?? '');
      return hostPort && !isLoopback(address) ? { port: portKey(hostPort, protocol), address } : [];
    });
}
