/**
 * The controllers that publish the addresses of Services. One writes EndpointSlices, one writes Endpoints,
 * and one copies the Endpoints that users created into EndpointSlices.
 */

import type { ApiObject } from '../../api/objects/object-bytes.ts';
import type { Service } from '../../api/schemas/generated/types/api-core-v1.ts';
import type { ControllerContext } from '../../client/controller-context.ts';
import { selectorLookup, withLabels } from '../../client/machinery/lookups.ts';
import type { Lister } from '../../client/machinery/object-index.ts';
import { runTrackedWriter } from '../../client/machinery/own-writes.ts';
import { keyOf, resources, splitKey } from '../../client/object-ref.ts';
import { mirrorManager, planMirror } from './mirror-endpoints.ts';
import { isOwnEndpoints, planEndpoints } from './plan-endpoints.ts';
import { planSlices, sliceManager } from './plan-slices.ts';
import { hasSelector } from './pod-endpoints.ts';
import { serviceLabel, serviceOfSlice } from './write-slices.ts';
import { processorsByZone, wantsZoneHints, zoneLabel } from './zone-hints.ts';

export function runEndpoints(context: ControllerContext): void {
  runSlices(context);
  runOldEndpoints(context);
  runMirror(context);
}

function runSlices(context: ControllerContext): void {
  const { informers } = context;
  const { services, podsOf, sources } = sourcesOf(context);
  const slices = informers.of(resources.endpointSlices);
  const nodes = informers.of(resources.nodes);
  runTrackedWriter(context, context.clientOf('endpointslice-controller'), {
    name: 'endpoint slices',
    workers: 5,
    sources: [
      ...sources,
      { informer: slices, keysOf: slicesOf(sliceManager) },
      { informer: nodes, keysOf: () => services.lister.all().filter(wantsZoneHints).map(keyOf) },
    ],
    observe: (key) => {
      const service = services.lister.byKey(key);
      const isHinted = service !== null && wantsZoneHints(service);
      return {
        service,
        processors: processorsByZone(isHinted ? nodes.lister.all() : []),
        pods: podsOf(key),
        slices: slicesOfService(slices.lister, key),
        zones: zonesOf(nodes.lister.all()),
      };
    },
    plan: planSlices,
  });
}

function runOldEndpoints(context: ControllerContext): void {
  const { informers } = context;
  const { services, podsOf, sources } = sourcesOf(context);
  const endpoints = informers.of(resources.endpoints);
  // A user may create Endpoints before the matching Service. Do not queue such Endpoints until the Service
  // exists, because this controller would otherwise delete them.
  const keysOfEndpoints = (object: ApiObject): readonly string[] =>
    isOwnEndpoints(object) || services.lister.byKey(keyOf(object)) !== null ? [keyOf(object)] : [];
  runTrackedWriter(context, context.clientOf('endpoint-controller'), {
    name: 'endpoints',
    workers: 5,
    sources: [...sources, { informer: endpoints, keysOf: keysOfEndpoints }],
    observe: (key) => ({
      service: services.lister.byKey(key),
      pods: podsOf(key),
      endpoints: endpoints.lister.byKey(key),
    }),
    plan: planEndpoints,
  });
}

function runMirror(context: ControllerContext): void {
  const { informers } = context;
  const services = informers.of(resources.services);
  const endpoints = informers.of(resources.endpoints);
  const slices = informers.of(resources.endpointSlices);
  runTrackedWriter(context, context.clientOf('endpointslicemirroring-controller'), {
    name: 'endpoint slice mirroring',
    sources: [services, endpoints, { informer: slices, keysOf: slicesOf(mirrorManager) }],
    observe: (key) => ({
      service: services.lister.byKey(key),
      endpoints: endpoints.lister.byKey(key),
      slices: slicesOfService(slices.lister, key),
    }),
    plan: planMirror,
  });
}

/** Returns a function that gives the key of a slice's Service, if `manager` made the slice. */
function slicesOf(manager: string): (slice: ApiObject) => readonly string[] {
  return (slice) => {
    const key = serviceOfSlice(slice, manager);
    return key === null ? [] : [key];
  };
}

function slicesOfService(slices: Lister, key: string): readonly ApiObject[] {
  const { namespace, name } = splitKey(key);
  return withLabels(slices, namespace, { [serviceLabel]: name });
}

const servicesOfPod = selectorLookup<Service>(({ spec }) => spec?.selector);

/** Services, and the pods that they select. */
function sourcesOf({ informers }: ControllerContext) {
  const services = informers.of(resources.services);
  const pods = informers.of(resources.pods);
  const keysOfPod = (pod: ApiObject): readonly string[] =>
    servicesOfPod(services.lister, pod).filter(hasSelector).map(keyOf);
  const podsOf = (key: string): readonly ApiObject[] => {
    const service = services.lister.byKey(key);
    if (service === null || !hasSelector(service)) return [];
    return withLabels(pods.lister, splitKey(key).namespace, service.spec?.selector ?? {});
  };
  const sources = [services, { informer: pods, keysOf: keysOfPod }];
  return { services, podsOf, sources };
}

function zonesOf(nodes: readonly ApiObject[]): ReadonlyMap<string, string> {
  return new Map(
    nodes.flatMap(({ metadata: { name = '', labels = {} } }) => {
      const zone = labels[zoneLabel];
      return zone === undefined ? [] : [[name, zone] as const];
    }),
  );
}
