/**
 * Two controllers for APIServices. One keeps an APIService for each group-version that this server serves
 * itself. The other checks whether the servers behind all other APIServices are available.
 */

import { timeOf } from '../../../base/clock.ts';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { builtInGroupVersions } from '../../apiserver/resources/built-in.ts';
import type { ApiClient } from '../../client/api-client.ts';
import type { ControllerContext } from '../../client/controller-context.ts';
import { runWriter } from '../../client/machinery/controller.ts';
import { keyOf, resources } from '../../client/object-ref.ts';
import {
  decideAvailability,
  failed,
  isRemote,
  type ObservedAvailability,
  passed,
  planAvailability,
  serviceOf,
} from './plan-availability.ts';
import {
  namesOfDefinition,
  type ObservedLocal,
  planLocalService,
  wantedLocalServices,
  withoutSchemas,
} from './plan-local.ts';

/**
 * Sends a discovery request to the server behind an APIService.
 * @returns why the request failed; null if it succeeded
 */
export type CheckApiService = (apiService: ApiObject) => Promise<string | null>;

/** @param client must be allowed to change APIServices. No controller's default role allows that */
export function runLocalApiServices(context: ControllerContext, client: ApiClient): void {
  const apiServices = context.informers.of(resources.apiServices);
  const definitions = context.informers.of(resources.customResourceDefinitions, { keep: withoutSchemas });
  const builtInNames = [...wantedLocalServices(builtInGroupVersions(), []).keys()];
  runWriter(context, client, {
    name: 'local API services',
    sources: [apiServices, { informer: definitions, keysOf: namesOfDefinition }],
    observe: (name): ObservedLocal => ({
      existing: apiServices.lister.byKey(name),
      wanted: wantedLocalServices(builtInGroupVersions(), definitions.lister.all()).get(name) ?? null,
    }),
    plan: planLocalService,
    regularly: { keys: () => builtInNames, everyMilliseconds: repairMilliseconds },
  });
}

const repairMilliseconds = 60_000;
const recheckAvailableMilliseconds = 30_000;
const recheckUnavailableMilliseconds = 5_000;

/** @param client must be allowed to change APIServices. No controller's default role allows that */
export function runAvailability(context: ControllerContext, client: ApiClient, check: CheckApiService): void {
  const { informers, clock } = context;
  const apiServices = informers.of(resources.apiServices);
  const services = informers.of(resources.services);
  const slices = informers.of(resources.endpointSlices);
  const ofService = (namespace: string, name: string): readonly string[] =>
    apiServices.lister
      .all()
      .filter(
        (one) => isRemote(one) && serviceOf(one).namespace === namespace && serviceOf(one).name === name,
      )
      .map(keyOf);
  const observe = async (key: string): Promise<ObservedAvailability> => {
    const apiService = apiServices.lister.byKey(key);
    const now = timeOf(clock.wallNow());
    if (apiService === null || !isRemote(apiService)) return { apiService: null, verdict: null, now };
    const { namespace, name } = serviceOf(apiService);
    const ofName = slices.lister
      .all()
      .filter((one) => one.metadata.namespace === namespace && serviceNameOf(one) === name);
    const service = services.lister.get(namespace, name);
    const availability = decideAvailability({ apiService, service, slices: ofName });
    const verdict = availability ?? verdictOf(await check(apiService));
    return { apiService, verdict, now };
  };
  runWriter(context, client, {
    name: 'API service availability',
    sources: [
      { informer: apiServices, keysOf: (object) => (isRemote(object) ? [keyOf(object)] : []) },
      {
        informer: services,
        keysOf: ({ metadata }) => ofService(metadata.namespace ?? '', metadata.name ?? ''),
      },
      {
        informer: slices,
        keysOf: (slice) => ofService(slice.metadata.namespace ?? '', serviceNameOf(slice)),
      },
    ],
    observe,
    plan: planAvailability,
    againAfter: ({ verdict }) => {
      if (verdict === null) return null;
      return verdict.status === 'True' ? recheckAvailableMilliseconds : recheckUnavailableMilliseconds;
    },
  });
}

function verdictOf(failure: string | null) {
  return failure === null ? passed : failed('FailedDiscoveryCheck', failure);
}

function serviceNameOf(slice: ApiObject): string {
  return slice.metadata.labels?.['kubernetes.io/service-name'] ?? '';
}
