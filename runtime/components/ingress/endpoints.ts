/** Chooses the endpoints of a Service to which this node's HAProxy connects. Pure. */
import { contains, normalRange } from '../../kubernetes/network/addresses.ts';
import type { ServiceIndex } from '../../kubernetes/network/service-index.ts';
import {
  candidatesOf,
  chooseServing,
  type Viewpoint,
} from '../../kubernetes/network/services/choose-endpoints.ts';
import type { Endpoints } from './haproxy/servers.ts';
import type { Upstream } from './routes/route.ts';

export interface EndpointView extends Pick<Viewpoint, 'isLost'> {
  readonly services: Pick<ServiceIndex, 'service' | 'slices'>;
  /** The pod ranges of the whole cluster. */
  readonly podRanges: readonly string[];
  /** The addresses by which network policies know the ingress of this node. */
  readonly sources: readonly string[];
}

export function chooseEndpoints({ service, portName, isPodsOnly }: Upstream, view: EndpointView): Endpoints {
  const family = view.services.service(service)?.spec?.ipFamilies?.[0] ?? 'IPv4';
  const slices = view.services.slices(service).filter(({ addressType }) => addressType === family);
  const isOfPod = (address: string) =>
    view.podRanges.some((range) => isIn(range, address)) && !view.sources.includes(address);
  const without = (isLost: Viewpoint['isLost']) =>
    candidatesOf(slices, portName, 'TCP', { nodeName: '', zone: '', isLost }).filter(
      ({ address }) => !isPodsOnly || isOfPod(address),
    );
  return {
    serving: chooseServing(without(view.isLost)).map(({ address, port }) => ({
      address,
      port,
      source: sourceFor(address, view),
    })),
    lost: without((nodeName, address) => !view.isLost(nodeName, address)),
  };
}

/** Endpoints outside of the pods' network have no route back to these sources. */
function sourceFor(address: string, { podRanges, sources }: EndpointView): string | undefined {
  const range = podRanges.find((one) => isIn(one, address));
  return range && sources.find((source) => isIn(range, source));
}

function isIn(range: string, address: string): boolean {
  const [outer, inner] = [normalRange(range), normalRange(`${address}/${address.includes(':') ? 128 : 32}`)];
  return outer !== null && inner !== null && contains(outer, inner);
}
