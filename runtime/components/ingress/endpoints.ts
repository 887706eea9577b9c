import { isInRange } from '../../base/ip-address.ts';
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
    view.podRanges.some((range) => isInRange(address, range)) && !view.sources.includes(address);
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
  const range = podRanges.find((one) => isInRange(address, one));
  return range && sources.find((source) => isInRange(source, range));
}
