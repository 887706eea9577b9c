/**
 * Without a quorum, no status is written and no controller updates endpoints. This file then shows the
 * network the real state of this node's pods, so that Services, names and host ports follow them.
 */

import type { ApiObject } from '../../api/objects/object-bytes.ts';
import type { Pod, Service } from '../../api/schemas/generated/types/api-core-v1.ts';
import type { EndpointSlice } from '../../api/schemas/generated/types/api-discovery-v1.ts';
import type { Informer } from '../../client/machinery/informer.ts';
import type { NodeContext } from '../context.ts';
import type { ObservedPod } from '../plan/observed.ts';
import { podStatus } from '../status/pod-status.ts';
import { informerView } from './informer-view.ts';
import type { LocalCopy } from './local-copy.ts';
import { planOwnEndpoints } from './plan-own-endpoints.ts';
import type { Quorum } from './quorum.ts';

export interface OwnEndpointsOptions
  extends Pick<NodeContext, 'nodeName' | 'hostAddresses' | 'clock' | 'signal'> {
  readonly pods: Informer<Pod>;
  readonly services: Informer<Service>;
  readonly slices: Informer<EndpointSlice>;
  readonly copy: Pick<LocalCopy, 'state' | 'confirmed'>;
  readonly quorum: Pick<Quorum, 'isLost' | 'listen'>;
  /** After a boot, the stored endpoints are outdated too, until the controllers have started. */
  readonly isResuming?: boolean;
}

/** After an outage, even slow controllers have updated the endpoints within this time. */
const catchUpMilliseconds = 60_000;
const collectMilliseconds = 50;

export function followOwnEndpoints(options: OwnEndpointsOptions) {
  const { nodeName, pods, services, slices, copy, quorum, clock, signal } = options;
  const views = { pods: informerView(pods), slices: informerView(slices) };
  const observed = new Map<string | undefined, ObservedPod>();
  let isActive = options.isResuming === true;
  let isDue = false;
  let cancelEnd = (): void => {};
  const withStatus = (pod: ApiObject): ApiObject => {
    const seen = observed.get(pod.metadata.uid);
    if (seen === undefined) return pod;
    const status = podStatus(
      { ...seen, pod: pod as Pod },
      { hostAddresses: options.hostAddresses(), now: '' },
    );
    return { ...pod, status } as ApiObject;
  };
  const show = (): void => {
    isDue = false;
    const own = isActive ? pods.lister.all().map(withStatus) : null;
    const known = { nodeName, services: services.lister.all(), slices: slices.lister.all() };
    views.pods.show(own);
    views.slices.show(own && planOwnEndpoints({ ...known, pods: own }));
  };
  const showSoon = (): void => {
    if (!isActive || isDue) return;
    isDue = true;
    clock.after(collectMilliseconds, show);
  };
  const decide = (): void => {
    cancelEnd();
    if (signal.aborted) return;
    if (quorum.isLost || copy.state === 'inUse') isActive = true;
    else if (isActive)
      cancelEnd = clock.after(catchUpMilliseconds, () => {
        isActive = false;
        show();
      });
    showSoon();
  };
  void Promise.all([pods.synced, services.synced, slices.synced]).then(() => {
    for (const informer of [pods, services, slices]) informer.listen(showSoon);
    quorum.listen(decide);
    signal.addEventListener('abort', decide);
    void copy.confirmed.then(decide);
    decide();
  });
  pods.listen(({ old, next }) => {
    if (next === null) observed.delete(old?.metadata.uid);
  });
  return {
    ...views,
    /** Call this with each observation of a pod. */
    observe: (seen: ObservedPod) => {
      const { uid, namespace = '', name = '' } = seen.pod.metadata ?? {};
      if (pods.lister.get(namespace, name)?.metadata.uid === uid) observed.set(uid, seen);
      showSoon();
    },
  };
}
