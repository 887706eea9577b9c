/** Reads the ports that pods have at their nodes. Pure. */
import { isLoopback } from '../../../base/ip-address.ts';
import type { ObjectLike, PodObject } from '../../api/objects/object-bytes.ts';
import type { DaemonSet, Deployment } from '../../api/schemas/generated/types/api-apps-v1.ts';
import type { Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import { normalAddress } from '../addresses.ts';

/** Returns a port in the form of `nft`. */
export function portKey(port: number, protocol = 'TCP'): string {
  return `${protocol.toLowerCase()} . ${port}`;
}

/** Returns the ports that a pod, or the pods of a workload, have at their node. With `hostNetwork`, all. */
export function hostClaimsOf(
  object: Pod | PodObject | ObjectLike<DaemonSet | Deployment>,
): readonly { readonly port: string; readonly address: string }[] {
  const spec = object.spec && 'template' in object.spec ? object.spec.template.spec : object.spec;
  if (spec === undefined || ['Succeeded', 'Failed'].includes((object as Pod).status?.phase ?? '')) return [];
  return [...(spec.initContainers ?? []), ...(spec.containers ?? [])]
    .flatMap(({ ports = [] }) => ports)
    .flatMap(({ containerPort, hostPort = spec.hostNetwork ? containerPort : 0, hostIP = '', protocol }) => {
      const address = ['0.0.0.0', '::'].includes(hostIP) ? '' : (normalAddress(hostIP)?.text ?? '');
      return hostPort && !isLoopback(address) ? { port: portKey(hostPort, protocol), address } : [];
    });
}
