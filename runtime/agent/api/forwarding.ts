/**
 * Passes requests on to the API server of another member, for example for the log of a pod that runs there.
 * This node presents its own certificate, and passes the user's name in headers, as a front proxy does.
 */

import { messageOf } from '../../base/message-of.ts';
import { decodeFromStore } from '../../kubernetes/api/objects/object-bytes.ts';
import { ApiError } from '../../kubernetes/api/status.ts';
import type { UserInfo } from '../../kubernetes/api/user.ts';
import { passRequest } from '../../kubernetes/apiserver/aggregation/proxy.ts';
import type { RemoteService } from '../../kubernetes/apiserver/aggregation/remote-services.ts';
import {
  openServiceCaller,
  type ServiceCaller,
} from '../../kubernetes/apiserver/aggregation/service-caller.ts';
import type { Kinds } from '../../kubernetes/apiserver/handlers/kinds.ts';
import { storageKeyOf } from '../../kubernetes/apiserver/handlers/served-kind.ts';
import type { HttpAnswer, HttpRequest } from '../../kubernetes/apiserver/http/exchange.ts';
import { forwardedHeaders, headersToPassOn } from '../../kubernetes/apiserver/outgoing/pass-on.ts';
import type { Resource } from '../../kubernetes/apiserver/resources/resource.ts';
import { apiPortOf } from '../../kubernetes/controllers/nodes/node-ports.ts';
import { endpointHeader } from '../../kubernetes/node/connections/choose-endpoint.ts';
import type { Credentials } from '../../peers/trust.ts';

export interface ForwardingOptions {
  readonly credentials: () => Credentials;
  /** The member's address; null if there is no such member. */
  readonly hostOf: (nodeName: string) => string | null;
  /** The port of the member's API. */
  readonly portOf: (nodeName: string) => Promise<number>;
}

/** Headers that are passed on to members, but not to other servers. */
const forMembers: ReadonlySet<string> = new Set(['cookie', endpointHeader]);

const nodes = { group: '', version: 'v1', resource: 'nodes' };

/** Returns a function that reads the port from the member's Node object. */
export function portOfNode(kinds: Kinds): ForwardingOptions['portOf'] {
  return async (name) => {
    const kind = kinds.served(kinds.resource(nodes) as Resource);
    const stored = await kind.objects.get(storageKeyOf(kind, '', name));
    const node = stored === null ? null : decodeFromStore(stored.bytes, stored.revision);
    return apiPortOf(node);
  };
}

export function openForwarding(options: ForwardingOptions) {
  const callers = new Map<string, ServiceCaller>();

  return {
    forward: async (nodeName: string, request: HttpRequest, user: UserInfo): Promise<HttpAnswer> => {
      if (options.hostOf(nodeName) === null)
        throw new ApiError('ServiceUnavailable', `node ${nodeName} is currently not a member of the cluster`);
      const headers = [...headersToPassOn(request, forMembers), ...forwardedHeaders(request)];
      const caller = callers.get(nodeName) ?? openCaller(options, nodeName);
      callers.set(nodeName, caller);
      try {
        // The answer has no time limit: a pod may take any time to answer a proxied request.
        return await passRequest(caller, apiService(options), user, { request, headers });
      } catch (error) {
        const why = `node ${nodeName} cannot be reached (${messageOf(error)}): see "trivet status"`;
        throw new ApiError('ServiceUnavailable', why);
      }
    },
    close: () => {
      for (const caller of callers.values()) caller.close();
    },
  };
}

function openCaller({ credentials, hostOf, portOf }: ForwardingOptions, nodeName: string): ServiceCaller {
  return openServiceCaller({
    resolve: async () => ({ host: hostOf(nodeName) ?? '', port: await portOf(nodeName) }),
    identity: credentials,
  });
}

/** Every member's certificate has the name of the `kubernetes` service. */
function apiService({ credentials }: ForwardingOptions): RemoteService {
  return {
    group: '',
    version: 'v1',
    groupPriority: 0,
    versionPriority: 0,
    namespace: 'default',
    name: 'kubernetes',
    port: 443,
    authorities: credentials().caCertificate,
    skipsVerification: false,
    isAvailable: true,
  };
}
