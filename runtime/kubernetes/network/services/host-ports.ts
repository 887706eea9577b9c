/**
 * Forwards the `hostPort` of containers: connections to such a port of this node go to the pod that declares
 * the port. Pure.
 */

import type { ContainerPort, Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import { type Family, isInRanges, normalAddress } from '../addresses.ts';
import type { Elements } from './service-elements.ts';

type Entry = readonly [element: string, value: string];
type IsTaken = (address: string, port: string) => boolean;

export function hasHostPorts(pod: Pod): boolean {
  return hostPortsOf(pod).length > 0;
}

/** Sorts after all Services in an `ElementTable`, so that a Service keeps its port (CVE-2019-9946). */
export const hostPortsOwner = '~host ports';

/**
 * @param pods the pods of this node
 * @param clusterRanges a `hostIP` in these ranges would take the traffic of other pods, and is left out
 * @param isTaken whether a Service or a machine needs this port of the address; '' stands for a node port
 */
export function hostPortElements(
  family: Family,
  pods: readonly Pod[],
  clusterRanges: readonly string[] = [],
  isTaken: IsTaken = () => false,
): Elements {
  return new Map(pods.flatMap((pod) => elementsOfPod(family, pod, clusterRanges, isTaken)));
}

function elementsOfPod(
  family: Family,
  pod: Pod,
  clusterRanges: readonly string[],
  isTaken: IsTaken,
): readonly Entry[] {
  const { phase = '', podIPs = [] } = pod.status ?? {};
  const own = podIPs.map(({ ip }) => normalAddress(ip)).find((address) => address?.family === family)?.text;
  // Leave out a pod that has ended, because another pod may already have its address.
  if (own === undefined || ['Succeeded', 'Failed'].includes(phase)) return [];
  return hostPortsOf(pod).flatMap(({ hostPort, hostIP = '', containerPort, protocol = 'TCP' }) => {
    const key = `${protocol.toLowerCase()} . ${hostPort}`;
    const target = `${own} . ${containerPort}`;
    const loop: Entry = [`local-pairs ${own} . ${own}`, ''];
    if (['', '0.0.0.0', '::'].includes(hostIP))
      return isTaken('', key)
        ? []
        : [[`node-services ${key}`, 'goto any-1'], [`node-endpoints ${key} . 0`, target], loop];
    const host = normalAddress(hostIP);
    if (host?.family !== family) return [];
    if (isInRanges(host.text, clusterRanges) || isTaken(host.text, key)) return [];
    return [
      [`services ${host.text} . ${key}`, 'goto any-1'],
      [`endpoints ${host.text} . ${key} . 0`, target],
      loop,
    ];
  });
}

/** Returns no ports for a pod with `hostNetwork`, because it listens on the host's ports itself. */
export function hostPortsOf({ spec }: Pod): readonly ContainerPort[] {
  if (spec === undefined || spec.hostNetwork === true) return [];
  const containers = [...(spec.initContainers ?? []), ...spec.containers];
  return containers.flatMap(({ ports = [] }) => ports).filter(({ hostPort }) => hostPort);
}
