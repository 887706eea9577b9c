/**
 * Calls extension servers over HTTPS: connects to an endpoint of their service, and presents this server's
 * client certificate. The extension server's certificate must name the service, unless the APIService turns
 * this check off. Connections are reused.
 */

import type { IncomingMessage } from 'node:http';
import type { Readable } from 'node:stream';
import { HttpsAgent } from '../../../base/host/http.ts';
import { trusting } from '../../../base/http/trust.ts';
import type { UserInfo } from '../../api/user.ts';
import { writeProxyHeaders } from '../authentication/front-proxy.ts';
import { toHeaderText } from '../authentication/headers.ts';
import type { ResolveService } from '../outgoing/ask-webhook.ts';
import {
  type Destination,
  type OutgoingRequest,
  sendRequest,
  sendUpgrade,
  type Upgraded,
} from '../outgoing/send-request.ts';
import type { RemoteService } from './remote-services.ts';

/** The client certificate by which extension servers recognize this server, and its key; both in PEM. */
export interface ProxyIdentity {
  readonly certificate: string;
  readonly privateKey: string;
}

export interface ServiceCallerOptions {
  readonly resolve: ResolveService;
  /** Returns null as long as this server has no client certificate. */
  readonly identity: () => ProxyIdentity | null;
}

export interface ServiceRequest {
  readonly method: string;
  /** The path including the query. */
  readonly path: string;
  /** Alternating names and values. */
  readonly headers?: readonly string[];
  readonly body?: Readable | Uint8Array | null;
  /** The user on whose behalf the request is sent. */
  readonly user: UserInfo;
  readonly signal: AbortSignal;
}

export interface ServiceCaller {
  /** Resolves when the response headers have arrived. Rejects if no response arrives. */
  readonly call: (service: RemoteService, request: ServiceRequest) => Promise<IncomingMessage>;
  /**
   * Requests an upgrade to another protocol. Resolves with the upgraded connection, or with the response if
   * the server refuses the upgrade. Rejects if no response arrives.
   */
  readonly upgrade: (service: RemoteService, request: ServiceRequest) => Promise<Upgraded | IncomingMessage>;
  readonly close: () => void;
}

/** An idle connection is closed after this time. */
const idleMilliseconds = 60_000;
/** Limit on idle connections per group-version and address. Further idle connections are closed. */
const maxIdleConnections = 8;

export function openServiceCaller({ resolve, identity }: ServiceCallerOptions): ServiceCaller {
  const agents = new Map<string, { readonly of: string; readonly agent: HttpsAgent }>();
  const agentOf = (service: RemoteService): HttpsAgent => {
    const key = `${service.version}.${service.group}`;
    const of = JSON.stringify([service.authorities, service.skipsVerification, identity()]);
    const known = agents.get(key);
    if (known?.of === of) return known.agent;
    if (known !== undefined) retire(known.agent);
    const agent = new HttpsAgent({
      keepAlive: true,
      maxFreeSockets: maxIdleConnections,
      timeout: idleMilliseconds,
      scheduling: 'fifo',
    });
    agents.set(key, { of, agent });
    return agent;
  };
  const destinationOf = async (service: RemoteService): Promise<Destination> => {
    const { namespace, name, port } = service;
    const place = await resolve(namespace, name, port);
    const own = identity();
    if (own === null) throw new Error('this server has no client certificate yet');
    return {
      ...place,
      servername: `${name}.${namespace}.svc`,
      cert: own.certificate,
      key: own.privateKey,
      ...(service.skipsVerification ? { rejectUnauthorized: false } : {}),
      ...(service.authorities === '' ? {} : trusting(service.authorities)),
    };
  };
  return {
    call: async (service, request) => {
      const to = { ...(await destinationOf(service)), agent: agentOf(service) };
      return await sendRequest(toOutgoing(request, to), to);
    },
    // An upgraded connection cannot be reused, so it does not come from the pool.
    upgrade: async (service, request) => {
      const to = { ...(await destinationOf(service)), agent: false };
      return await sendUpgrade(toOutgoing(request, to), to);
    },
    close: () => {
      for (const { agent } of agents.values()) agent.destroy();
    },
  };
}

/** Closes the idle connections now, and each busy one at the end of its request. */
function retire(agent: HttpsAgent): void {
  agent.maxFreeSockets = 0;
  for (const socket of Object.values(agent.freeSockets).flat()) socket?.destroy();
}

function toOutgoing(
  { method, path, headers = [], body = null, user, signal }: ServiceRequest,
  { servername }: Destination,
): OutgoingRequest {
  const all = ['Host', String(servername), ...headers, ...proxyHeaders(user)];
  return { method, path, headers: all, body, signal };
}

/** Alternating names and values. */
function proxyHeaders(user: UserInfo): readonly string[] {
  const uid = user.uid === '' ? [] : [['X-Remote-Uid', toHeaderText(user.uid)] as const];
  return [...writeProxyHeaders(user), ...uid].flat();
}
