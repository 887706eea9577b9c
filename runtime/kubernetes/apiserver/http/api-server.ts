/**
 * Handles a request: authentication, impersonation, authorization, then the answer.
 * (k8s.io/apiserver/pkg/server/config.go, DefaultBuildHandlerChain)
 */

import { randomUUID } from '../../../base/host/random.ts';
import type { Store } from '../../../datastore/store.ts';
import { ApiError } from '../../api/status.ts';
import type { UserInfo } from '../../api/user.ts';
import type { Aggregation } from '../aggregation/open-aggregation.ts';
import { fromHeaderText } from '../authentication/headers.ts';
import type { IssuerDocument } from '../authentication/token-keys.ts';
import { type Attributes, attributesOf, forbiddenRequest } from '../authorization/attributes.ts';
import { warningsOfQuery } from '../differences/option-warnings.ts';
import type { Admission } from '../handlers/admission.ts';
import type { ApiRequest, Service } from '../handlers/api-request.ts';
import { type ConnectionHandlers, holdBuffers, mayUpgrade } from '../handlers/connections.ts';
import type { Kinds } from '../handlers/kinds.ts';
import { scaleHandler } from '../handlers/scale.ts';
import { type ApiAnswer, serve } from '../handlers/serve.ts';
import { type SpecialHandlers, specialName } from '../handlers/special.ts';
import { openWatch } from '../handlers/watch.ts';
import type { HealthMeter } from '../metrics/health-metrics.ts';
import type { WriteMetrics } from '../metrics/write-metrics.ts';
import { type RequestInfo, type ResourceRequest, readRequest } from '../request/request-info.ts';
import { type Around, nested } from './around.ts';
import { checkRoute, methodNotAllowed, methods, noSuchResource } from './check-route.ts';
import { inTime } from './deadline.ts';
import { discover } from './discovery-routes.ts';
import type { HttpAnswer, HttpHandler, HttpRequest } from './exchange.ts';
import { type HealthCheck, healthPaths, serveHealth } from './health-routes.ts';
import { type CallerChecks, identifyCaller } from './identify-caller.ts';
import { serveOpenApi } from './openapi-routes.ts';
import { compressed, errorAnswer, rawJsonAnswer, textAnswer } from './plain-answers.ts';
import type { MayUpgrade } from './serve-http1.ts';
import { serveStatusPage, statusPaths } from './status-pages.ts';

export interface Access extends CallerChecks {
  /** @param annotate adds an annotation to the audit event */
  readonly admission: (user: UserInfo, annotate: (key: string, value: string) => void) => Admission;
}

export interface ApiServer {
  /** Never rejects. */
  readonly handle: HttpHandler;
  readonly upgrades: MayUpgrade;
  /** Handles a request from within this process, as the given user, without authentication. Never rejects. */
  readonly handleAs: (user: UserInfo, request: HttpRequest) => Promise<HttpAnswer>;
}

export interface ApiServerOptions extends Service {
  readonly store: Store;
  readonly kinds: Kinds;
  readonly access: Access;
  readonly special: SpecialHandlers;
  /** Default: none. */
  readonly connections?: ConnectionHandlers;
  readonly health: readonly HealthCheck[];
  /** The OpenID Connect documents that other servers need to verify this cluster's tokens. */
  readonly documents: () => readonly IssuerDocument[];
  /** The answer for `/version`. */
  readonly version: Readonly<Record<string, string>>;
  /** The host and port of this node. */
  readonly ownAddress: () => string;
  /** From 0 to 1. */
  readonly random: () => number;
  /** Forwards requests for API groups that other servers serve. Default: there are no such groups. */
  readonly aggregation?: Pick<Aggregation, 'serve' | 'versions' | 'upgrades' | 'swagger'>;
  /** Answers `/metrics` in a form that the Accept header allows. Default: there is no such path. */
  readonly metrics?: (accept: string | undefined) => Promise<HttpAnswer>;
  /**
   * `write` answers `/metrics/slis`, and `meter` records the results of health checks. Default: there is no
   * such path.
   */
  readonly slis?: { readonly write: WriteMetrics; readonly meter: HealthMeter };
  /**
   * Whether this node can serve watches. `obstacle` is null if it can, and otherwise gives the reason. `lost`
   * aborts when the node can no longer serve watches. Default: watches are always served.
   */
  readonly serving?: { readonly obstacle: string | null; readonly lost: AbortSignal };
  /** Middleware for requests from the network. */
  readonly around: Around;
  /** Middleware for requests whose credential or impersonation is refused. Default: none. */
  readonly aroundRefusals?: Around;
  /** Called with unexpected errors, to log them. */
  readonly onFault: (error: unknown, request: HttpRequest) => void;
}

export function apiServer(options: ApiServerOptions): ApiServer {
  const answered = (request: HttpRequest, answering: () => Promise<HttpAnswer>): Promise<HttpAnswer> =>
    answering().catch((error: unknown) => failed(options, request, error));
  const identified = (auditId: string, answer: HttpAnswer): HttpAnswer => ({
    ...answer,
    // Answers must not be cached, unless their own headers allow it. (endpoints/filters/cachecontrol.go)
    headers: { 'audit-id': auditId, ...noCache, ...answer.headers },
  });
  return {
    upgrades: (path, query, protocol) =>
      options.aggregation?.upgrades(path) === true ||
      mayUpgrade(options.connections ?? {}, path) ||
      (protocol === 'websocket' && isWatch(path, query)),
    handleAs: async (user, request) => {
      const answer = await answered(request, () =>
        answerFor(options, request, infoOf(request), { user, annotations: {} }),
      );
      return identified(randomUUID(), answer);
    },
    handle: async (asked) => {
      const auditId = auditIdOf(asked);
      const request = { ...asked, rawHeaders: withAuditId(asked.rawHeaders, auditId) };
      const answer = await answered(request, async () => {
        // This one reading of the path is authorized, audited and served.
        const info = infoOf(request);
        if (info === null) return undecodable();
        const { asker, user, refusal } = await identifyCaller(options.access, request, info);
        const annotations: Record<string, string> = {};
        const surrounded = { auditId, request, info, asker, user, annotations };
        if (refusal !== null)
          return await (options.aroundRefusals ?? nested([]))(surrounded, async () =>
            failed(options, request, refusal),
          );
        return await options.around(surrounded, (seen) =>
          answered(seen, () =>
            inTime(seen, info, () => answerFor(options, seen, info, { user, annotations })),
          ),
        );
      });
      return await compressed(identified(auditId, answer), request.headers['accept-encoding']);
    },
  };
}

/**
 * A client may send its own audit ID, so that it can find its request in the audit log.
 * (endpoints/filters/audit_init.go)
 */
function auditIdOf({ headers }: HttpRequest): string {
  const given = headers['audit-id'];
  return typeof given === 'string' && given !== '' ? given : randomUUID();
}

/** Adds the audit ID to the headers, so that a server to which the request is forwarded uses the same ID. */
function withAuditId(rawHeaders: readonly string[], auditId: string): readonly string[] {
  const isName = (text: string, index: number): boolean =>
    index % 2 === 0 && text.toLowerCase() === 'audit-id';
  // Remove an ID that the client has sent, so that the header occurs only once.
  const others = rawHeaders.filter((text, index) =>
    index % 2 === 0 ? !isName(text, index) : !isName(rawHeaders[index - 1] ?? '', index - 1),
  );
  return [...others, 'Audit-ID', auditId];
}

function infoOf({ method, path, query }: HttpRequest): RequestInfo | null {
  return readRequest(method, path, query);
}

function undecodable(): HttpAnswer {
  return textAnswer(400, 'the path cannot be decoded, or has an empty segment\n');
}

function failed({ registry, onFault }: ApiServerOptions, request: HttpRequest, error: unknown): HttpAnswer {
  if (error instanceof ApiError) return errorAnswer(registry, error, request);
  onFault(error, request);
  const why = 'Internal error occurred: the log of this server has the details';
  return errorAnswer(registry, new ApiError('InternalError', why), request);
}

async function answerFor(
  options: ApiServerOptions,
  request: HttpRequest,
  info: RequestInfo | null,
  { user, annotations }: RequestBy,
): Promise<HttpAnswer> {
  const { access } = options;
  if (info === null) return undecodable();
  const asked = attributesOf(user, info, request.query);
  await authorize(access, asked, annotations);
  // A WebSocket begins with GET, but does more than read.
  if (opensSession(info)) await authorize(access, { ...asked, verb: 'create' }, annotations);
  const elsewhere = options.aggregation?.serve(request, user, info) ?? null;
  if (elsewhere !== null) return await elsewhere;
  if (info.kind === 'nonResource') return await answerPath(options, request);
  const served = await answerResource(options, request, info, { user, annotations });
  return withWarnings(served, warningsOfQuery(options.registry, info, request.query));
}

/**
 * Records the decision in the annotations of the audit event.
 * @throws ApiError (403)
 */
async function authorize(
  access: Access,
  attributes: Attributes,
  annotations: Record<string, string>,
): Promise<void> {
  const { isAllowed, reason } = (await access.authorizer())(attributes);
  annotations['authorization.k8s.io/decision'] = isAllowed ? 'allow' : 'forbid';
  annotations['authorization.k8s.io/reason'] = reason;
  if (!isAllowed) throw forbiddenRequest(attributes, reason);
}

function opensSession(info: RequestInfo): boolean {
  const isOfPod = info.kind === 'resource' && info.group === '' && info.resource === 'pods';
  return isOfPod && ['exec', 'attach', 'portforward'].includes(info.subresource);
}

async function answerPath(options: ApiServerOptions, request: HttpRequest): Promise<HttpAnswer> {
  const { registry, kinds, health, aggregation } = options;
  const remotes = aggregation?.versions() ?? [];
  const urls = (): readonly (readonly [string, string])[] =>
    remotes
      .filter(({ openApiUrl }) => openApiUrl !== '')
      .map(({ service, openApiUrl }) => [`apis/${service.group}/${service.version}`, openApiUrl]);
  const found =
    (await serveHealth(health, request, options.slis?.meter)) ??
    serveDocuments(request, options) ??
    serveStatusPage(request, () => rootPaths(options)) ??
    (await serveMetrics(request, options)) ??
    serveOpenApi(request, { custom: kinds.openApi, remote: urls, swagger: aggregation?.swagger }) ??
    discover(
      { registry, remotes, groupVersions: kinds.groupVersions, ownAddress: options.ownAddress() },
      request,
    );
  if (found === null) return methods.has(request.method) ? pageNotFound() : refuseMethod();
  if (request.method === 'GET' || (request.method === 'HEAD' && found.code !== 200)) return found;
  if (request.method === 'HEAD') return { ...found, body: [] };
  return refuseMethod();
}

function isWatch(path: string, query: URLSearchParams): boolean {
  const info = readRequest('GET', path, query);
  return info?.kind === 'resource' && info.verb === 'watch';
}

async function serveMetrics(
  request: HttpRequest,
  { metrics, slis, health }: ApiServerOptions,
): Promise<HttpAnswer | null> {
  const { path, headers, method } = request;
  const write = path === '/metrics' ? metrics : path === '/metrics/slis' ? slis?.write : undefined;
  if (write === undefined) return null;
  // No kubelet probes this server, so without this check the page would be empty or old.
  if (write === slis?.write) await serveHealth(health, { ...request, path: '/readyz' }, slis.meter);
  return method === 'GET' || method === 'HEAD' ? await write(headers.accept) : refuseMethod();
}

function pageNotFound(): HttpAnswer {
  return textAnswer(404, '404 page not found\n');
}

function refuseMethod(): never {
  throw methodNotAllowed();
}

function serveDocuments({ path }: HttpRequest, options: ApiServerOptions): HttpAnswer | null {
  if (path === '/version' || path === '/version/') return rawJsonAnswer(200, options.version);
  if (path === '/' || path === '/index.html') return rawJsonAnswer(200, { paths: rootPaths(options) });
  const document = options.documents().find((one) => one.path === path);
  if (document === undefined) return null;
  const headers = { 'content-type': document.mediaType, 'cache-control': 'public, max-age=3600' };
  return { code: 200, headers, body: [Buffer.from(document.text)] };
}

/** All paths that are served, except those of resources. (k8s.io/apiserver/pkg/server/routes/index.go) */
function rootPaths({
  kinds,
  health,
  documents,
  metrics,
  slis,
  aggregation,
}: ApiServerOptions): readonly string[] {
  const others = aggregation?.versions().map(({ service }) => service) ?? [];
  const versions = [...kinds.groupVersions, ...others].flatMap(({ group, version }) =>
    group === '' ? [`/api/${version}`] : [`/apis/${group}`, `/apis/${group}/${version}`],
  );
  const paths = [
    '/api',
    '/apis',
    '/apis/',
    '/openapi/v2',
    '/openapi/v3',
    '/openapi/v3/',
    '/version',
    ...(metrics === undefined ? [] : ['/metrics']),
    ...(slis === undefined ? [] : ['/metrics/slis']),
    ...versions,
    ...healthPaths(health),
    ...statusPaths,
    ...documents().map(({ path }) => path),
  ];
  return [...new Set(paths)].sort();
}

interface RequestBy {
  readonly user: UserInfo;
  readonly annotations: Record<string, string>;
}

async function answerResource(
  options: ApiServerOptions,
  request: HttpRequest,
  info: ResourceRequest,
  by: RequestBy,
): Promise<HttpAnswer> {
  const { kinds } = options;
  const resource = kinds.resource(info);
  if (resource === null) return nothingThere(kinds, info);
  checkRoute(resource, request.method, info);
  const connect = options.connections?.[specialName(info)];
  if (connect !== undefined) {
    holdBuffers(request);
    // Do not read the body here, because the handler forwards it as a stream.
    const unread = { ...request, readBody: async () => new Uint8Array() };
    const connecting = await toApiRequest(options, unread, info, by);
    return await connect({ service: options, kinds, request: connecting }, request);
  }
  const asked = await toApiRequest(options, request, info, by);
  const special = options.special[specialName(info)];
  if (special !== undefined) return toHttp(await special({ service: options, kinds, request: asked }));
  if (resource.storage === null) throw noSuchResource();
  const kind = kinds.served(resource);
  if (info.subresource === 'scale' && kind.scale !== null) {
    return toHttp(await scaleHandler(kind.scale)({ service: options, kinds, request: asked }));
  }
  if (info.verb !== 'watch') return toHttp(await serve(options, kind, asked));
  const { serving } = options;
  if (typeof serving?.obstacle === 'string') throw cannotWatch(serving.obstacle);
  const { mediaType, run } = openWatch(options, kind, asked, options.random(), serving?.lost);
  return { code: 200, headers: { 'content-type': mediaType }, body: run };
}

/** Clients retry by themselves, and may then reach another node. */
function cannotWatch(obstacle: string): ApiError {
  return new ApiError('ServiceUnavailable', `watches cannot be served now: ${obstacle}`, {
    retryAfterSeconds: 1,
  });
}

/**
 * An unknown group-version gives a plain 404 page; an unknown resource of a known group-version gives a
 * Status.
 */
function nothingThere({ groupVersions }: Kinds, { group, version }: ResourceRequest): HttpAnswer {
  const isKnown = groupVersions.some((item) => item.group === group && item.version === version);
  if (!isKnown) return pageNotFound();
  throw noSuchResource();
}

async function toApiRequest(
  { access }: ApiServerOptions,
  { headers, query, readBody }: HttpRequest,
  info: ResourceRequest,
  { user, annotations }: RequestBy,
): Promise<ApiRequest> {
  const reads = info.verb === 'get' || info.verb === 'list' || info.verb === 'watch';
  return {
    info,
    query,
    accept: headers.accept,
    contentType: headers['content-type'],
    // The default name of the field manager is taken from the user agent.
    userAgent: fromHeaderText(headers['user-agent'] ?? ''),
    body: reads ? new Uint8Array() : await readBody(),
    user,
    admission: access.admission(user, (key, value) => {
      annotations[key] = value;
    }),
    authorizeCreate: () =>
      authorize(access, { ...attributesOf(user, info, query), verb: 'create' }, annotations),
  };
}

const noCache = { 'cache-control': 'no-cache, private' };

function toHttp({ code, mediaType, warnings, pieces }: ApiAnswer): HttpAnswer {
  return withWarnings({ code, headers: { 'content-type': mediaType }, body: pieces }, warnings);
}

function withWarnings(answer: HttpAnswer, warnings: readonly string[]): HttpAnswer {
  if (warnings.length === 0) return answer;
  const all = [answer.headers.warning ?? [], warnings.map((sentence) => `299 - ${quote(sentence)}`)];
  return { ...answer, headers: { ...answer.headers, warning: [...new Set(all.flat())] } };
}

/** Header values can contain neither line breaks nor non-ASCII characters. (RFC 7234, 5.5) */
function quote(sentence: string): string {
  const plain = sentence.replace(/[^\x20-\x7e]/g, '?');
  return `"${plain.replace(/[\\"]/g, '\\$&')}"`;
}
