/** Authenticates and routes the requests of the OCI distribution specification. */
import { messageOf } from '../../base/message-of.ts';
import { ApiError } from '../../kubernetes/api/status.ts';
import type { HttpAnswer, HttpHandler, HttpRequest } from '../../kubernetes/apiserver/http/exchange.ts';
import { jsonAnswer } from '../../kubernetes/apiserver/http/plain-answers.ts';
import { isReference } from '../../kubernetes/node/registries/reference.ts';
import { ImageError, type ImageErrorCode } from '../images/image-error.ts';
import { type ImageSite, requireQuorum } from '../images/site.ts';
import { registryHost } from '../images/store/record.ts';
import { beginUpload, continueUpload, getBlob } from './blobs.ts';
import { type Exchange, refusal } from './exchange.ts';
import type { Login } from './login.ts';
import { deleteManifest, getManifest, listRepositories, listTags, putManifest } from './manifests.ts';

type Handlers = Readonly<Record<string, (exchange: Exchange) => Promise<HttpAnswer>>>;

const routes: readonly (readonly [RegExp, Handlers])[] = [
  [/^\/v2\/(.+)\/manifests\/([^/@]+)$/, { GET: getManifest, PUT: putManifest, DELETE: deleteManifest }],
  [/^\/v2\/(.+)\/blobs\/uploads\/?$/, { POST: beginUpload }],
  [
    /^\/v2\/(.+)\/blobs\/uploads\/([^/]+)$/,
    { GET: continueUpload, PATCH: continueUpload, PUT: continueUpload, DELETE: continueUpload },
  ],
  [/^\/v2\/(.+)\/blobs\/([^/]+)$/, { GET: getBlob }],
  [/^\/v2\/(.+)\/tags\/list$/, { GET: listTags }],
];

/** Docker and skopeo show the message only for a status below 500, so lasting faults get such a status. */
const refusals: Readonly<Record<ImageErrorCode, readonly [status: number, code: string]>> = {
  invalid: [400, 'MANIFEST_INVALID'],
  damaged: [400, 'DIGEST_INVALID'],
  missing: [400, 'MANIFEST_BLOB_UNKNOWN'],
  full: [413, 'DENIED'],
  oneCopy: [409, 'DENIED'],
  inUse: [409, 'DENIED'],
  unavailable: [503, 'UNAVAILABLE'],
};

export function serveRegistry(site: ImageSite, login: Login): HttpHandler {
  const explain = (error: unknown): HttpAnswer => {
    if (error instanceof ImageError) return refusal(...refusals[error.code], error.message);
    if (error instanceof ApiError && error.reason === 'RequestEntityTooLarge')
      return refusal(413, 'SIZE_INVALID', 'The manifest is too large.');
    site.log.warn({ error: messageOf(error) }, 'a request to the registry has failed');
    return refusal(503, 'UNAVAILABLE', 'The request has failed: try again, or see "trivet logs".');
  };
  return async (request) => {
    const answer = await route(site, login, request).catch(explain);
    return { ...answer, headers: { ...answer.headers, 'docker-distribution-api-version': 'registry/2.0' } };
  };
}

async function route(site: ImageSite, login: Login, request: HttpRequest): Promise<HttpAnswer> {
  requireQuorum(site);
  if (!(await login.accepts(request.headers.authorization)))
    return refusal(401, 'UNAUTHORIZED', 'Log in first: "trivet addons" shows how.', {
      'www-authenticate': 'Basic realm="trivet"',
    });
  const path = request.path.replace(/%3A/gi, ':');
  const method = request.method === 'HEAD' ? 'GET' : request.method;
  if (method === 'GET' && /^\/v2\/?$/.test(path)) return jsonAnswer(200, {});
  if (method === 'GET' && path === '/v2/_catalog') return await listRepositories({ site, request });
  for (const [pattern, handlers] of routes) {
    const [, repository, reference = ''] = pattern.exec(path) ?? [];
    if (repository === undefined) continue;
    if (!/^[^:@]{1,230}$/.test(repository) || !isReference(`${registryHost}/${repository}`))
      return refusal(400, 'NAME_INVALID', 'A repository has a name in lower case, such as shop/web.');
    if (!Object.hasOwn(handlers, method)) return refusal(405, 'UNSUPPORTED', 'This method is not supported.');
    return await handlers[method]!({ site, request, repository, reference });
  }
  return refusal(404, 'UNSUPPORTED', 'The registry has no such path.');
}
