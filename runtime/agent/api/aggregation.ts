/**
 * Connects this node to the extension API servers, which serve other API groups. Also provides the
 * certificates with which these servers can verify requests from this node.
 */

import { type ApiKeys, proxyName } from '../../cluster/keys/api-keys.ts';
import { checkService } from '../../kubernetes/apiserver/aggregation/check-service.ts';
import { openAggregation } from '../../kubernetes/apiserver/aggregation/open-aggregation.ts';
import { readRemoteService } from '../../kubernetes/apiserver/aggregation/remote-services.ts';
import { builtInGroupVersions } from '../../kubernetes/apiserver/resources/built-in.ts';
import type { ControllersOptions } from '../../kubernetes/controllers/start-controllers.ts';
import type { Credentials } from '../../peers/trust.ts';
import { resolveServices } from './service-addresses.ts';
import type { ApiStorage } from './storage.ts';

export function openApiAggregation(
  { store, kinds }: ApiStorage,
  keys: () => ApiKeys,
  credentials: () => Credentials,
  onUnreachable: (name: string) => void,
) {
  const aggregation = openAggregation({
    store,
    resolve: resolveServices(kinds),
    identity: () => keys().frontProxy ?? null,
    onUnreachable,
    isBuiltIn: (group, version) =>
      builtInGroupVersions().some((one) => one.group === group && one.version === version),
  });
  return {
    ...aggregation,
    forControllers: {
      checkApiService: async (apiService) => {
        const service = readRemoteService(apiService);
        return service === null ? null : await checkService(aggregation.caller, service);
      },
      extensionAuthentication: () => {
        const proxyAuthority = keys().frontProxy?.authority;
        const clientAuthorities = credentials().caCertificate;
        return proxyAuthority === undefined
          ? null
          : { clientAuthorities, proxyAuthority, proxyNames: [proxyName] };
      },
    } satisfies Partial<ControllersOptions>,
  };
}
