/**
 * Serves the group-versions of extension servers: follows their APIServices, reads their discovery documents
 * and forwards requests to them. This server always serves built-in group-versions itself, even if an
 * APIService claims them. (k8s.io/kube-aggregator)
 */
import type { Store } from '../../../datastore/store.ts';
import type { UserInfo } from '../../api/user.ts';
import type { HttpAnswer, HttpRequest } from '../http/exchange.ts';
import type { RequestInfo } from '../request/request-info.ts';
import { proxyRequest } from './proxy.ts';
import { openRemoteDiscovery, type RemoteVersion } from './remote-discovery.ts';
import { followRemoteServices, type RemoteService } from './remote-services.ts';
import { openServiceCaller, type ServiceCaller, type ServiceCallerOptions } from './service-caller.ts';
import { type WholeSwagger, wholeSwagger } from './whole-swagger.ts';

export interface Aggregation {
  /**
   * Returns null if the path does not belong to an extension server. The request must already be authorized:
   * `serve` does not check permissions.
   * @throws ApiError
   */
  readonly serve: (request: HttpRequest, user: UserInfo, info: RequestInfo) => Promise<HttpAnswer> | null;
  /** Whether a connection for this path may be upgraded to another protocol. */
  readonly upgrades: (path: string) => boolean;
  /** The discovery data of all extension servers. */
  readonly versions: () => readonly RemoteVersion[];
  readonly swagger: WholeSwagger;
  readonly caller: ServiceCaller;
  readonly close: () => void;
}

export interface AggregationOptions extends ServiceCallerOptions {
  readonly store: Store;
  /**
   * Whether the group-version is built into this server. An APIService cannot replace such a group-version.
   */
  readonly isBuiltIn: (group: string, version: string) => boolean;
  /** Called with the name of the APIService if a request could not reach its server. */
  readonly onUnreachable?: (name: string) => void;
}

export function openAggregation(options: AggregationOptions): Aggregation {
  const caller = openServiceCaller(options);
  const services = followRemoteServices(options.store, () => discovery.changed());
  const others = (): readonly RemoteService[] =>
    services.all().filter(({ group, version }) => !options.isBuiltIn(group, version));
  const discovery = openRemoteDiscovery(others, caller);
  const serviceOf = (named: readonly [group: string, version: string] | null): RemoteService | null => {
    const service = named === null ? null : services.of(...named);
    return service === null || options.isBuiltIn(service.group, service.version) ? null : service;
  };
  return {
    caller,
    serve: (request, user, info) => {
      const service = serviceOf(
        info.kind === 'resource' ? [info.group, info.version] : groupVersionOf(info.path),
      );
      if (service === null) return null;
      const onUnreachable = (): void => options.onUnreachable?.(`${service.version}.${service.group}`);
      return proxyRequest({ caller, onUnreachable }, service, user, request);
    },
    upgrades: (path) => serviceOf(groupVersionOf(path)) !== null,
    versions: discovery.versions,
    swagger: wholeSwagger(discovery.versions),
    close: () => {
      services.close();
      discovery.close();
      caller.close();
    },
  };
}

/** Reads the group-version from `/apis/GROUP/VERSION…` or `/openapi/v3/apis/GROUP/VERSION`. */
function groupVersionOf(path: string): [group: string, version: string] | null {
  const parts = path.split('/').filter((part) => part !== '');
  const below = parts[0] === 'openapi' && parts[1] === 'v3' ? parts.slice(2) : parts;
  const [root, group, version] = below;
  return root === 'apis' && group !== undefined && version !== undefined ? [group, version] : null;
}
