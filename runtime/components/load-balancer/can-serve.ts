/** Decides whether this node can serve the Services at one floating address. Pure. */
import type { Service } from '../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import type { EndpointSlice } from '../../kubernetes/api/schemas/generated/types/api-discovery-v1.ts';
import {
  candidatesOf,
  chooseAnywhere,
  chooseLocal,
  type Viewpoint,
} from '../../kubernetes/network/services/choose-endpoints.ts';
import { isServedByHost } from '../../kubernetes/network/services/service-elements.ts';
import { isLocal } from './sharing.ts';

export interface Backed {
  readonly service: Service;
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

function reaches({ service, slices }: Backed, view: NodeView): boolean {
  const ports = service.spec?.ports ?? [];
  if (isServedByHost(service)) return ports.every(({ port }) => view.listens(port));
  const own = slices.filter(({ addressType }) => addressType === 'IPv4');
  return ports.some(({ name = '', protocol = 'TCP' }) => {
    const all = candidatesOf(own, name, protocol, view);
    return (isLocal(service) ? chooseLocal(all) : chooseAnywhere(all, view.zone)).length > 0;
  });
}
