/** Decides whether this node can serve the Services at one floating address. Pure. */
import type { Service } from '../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import type { EndpointSlice } from '../../kubernetes/api/schemas/generated/types/api-discovery-v1.ts';
import {
  candidatesOf,
  chooseAnywhere,
  chooseServing,
  type Viewpoint,
} from '../../kubernetes/network/services/choose-endpoints.ts';
import { isServedByHost } from '../../kubernetes/network/services/service-elements.ts';
import { isLocal } from './sharing.ts';

export interface Backed {
  readonly service: Service;
  /** Only those of the address's family. */
  readonly slices: readonly EndpointSlice[];
}

export interface NodeView extends Viewpoint {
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
