/**
 * Answers browsers: the files of the page, sign-in, and the views. A session is a bearer token and not a
 * cookie, because browsers send a host's cookies to all of its ports, and so to the site's applications.
 */
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import type { Log } from '../../base/logging/log.ts';
import { messageOf } from '../../base/message-of.ts';
import { within } from '../../base/within.ts';
import { ApiError } from '../../kubernetes/api/status.ts';
import type { UserInfo } from '../../kubernetes/api/user.ts';
import type { HttpAnswer, HttpHandler, HttpRequest } from '../../kubernetes/apiserver/http/exchange.ts';
import { compressed, jsonAnswer, takesGzip } from '../../kubernetes/apiserver/http/plain-answers.ts';
import type { PageFiles } from './build-page.ts';
import type { Grant, Tokens } from './tokens.ts';

/** @throws ApiError with a message for the user */
export type View = (user: UserInfo, query: URLSearchParams) => Promise<object>;

export interface ServeOptions {
  readonly links: Tokens;
  readonly sessions: Tokens;
  readonly sessionMilliseconds: () => number;
  readonly hasQuorum: () => boolean;
  /** By their paths. */
  readonly views: ReadonlyMap<string, View>;
  readonly readFiles: () => Promise<PageFiles>;
  readonly log: Pick<Log, 'info' | 'warn'>;
}

/** Operators may have this many views in work, and so may all other users together. More get a 429. */
export const maxRunningViews = 16;
const credentialMilliseconds = 2_000;

const securityHeaders = {
  'content-security-policy':
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; " +
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'",
  'cross-origin-opener-policy': 'same-origin',
  'cross-origin-resource-policy': 'same-origin',
  'referrer-policy': 'same-origin',
  'x-content-type-options': 'nosniff',
  'cache-control': 'no-store',
};

export function serveDashboard(options: ServeOptions): HttpHandler {
  const [serveFile, serveView] = [fileServer(options), viewServer(options)];
  const route = async (request: HttpRequest): Promise<HttpAnswer> => {
    const { method, path } = request;
    const isApi = path.startsWith('/api/');
    if (isFromOtherOrigin(request, isApi))
      throw new ApiError('Forbidden', 'Requests from other web pages are refused.');
    if (path === '/api/session' && method === 'POST') return signIn(options, request);
    if (path === '/api/session' && method === 'DELETE')
      return jsonAnswer(200, { ended: options.sessions.take(tokenOf(request)) !== null });
    if (method !== 'GET' && method !== 'HEAD')
      throw new ApiError('MethodNotAllowed', 'The dashboard only reads.');
    return await (isApi ? serveView : serveFile)(request);
  };
  return async (request) => {
    const answer = await route(request).catch((error: unknown) => {
      if (error instanceof ApiError) return jsonAnswer(error.code, { message: error.message });
      options.log.warn({ path: request.path, error: messageOf(error) }, 'the dashboard could not answer');
      return jsonAnswer(500, {
        message: 'The machine could not answer. Its log has the reason: trivet logs',
      });
    });
    return { ...answer, headers: { ...answer.headers, ...securityHeaders } };
  };
}

/** Other pages may link to the dashboard, so its files are served whatever `Sec-Fetch-Site` says. */
function isFromOtherOrigin({ headers }: HttpRequest, isApi: boolean): boolean {
  const { origin, host = headers[':authority'], 'sec-fetch-site': site = 'same-origin' } = headers;
  return (origin !== undefined && origin !== `https://${host}`) || (isApi && site !== 'same-origin');
}

function tokenOf({ headers }: HttpRequest): string {
  return /^Bearer (\S{1,100})$/.exec(headers.authorization ?? '')?.[1] ?? '';
}

function signIn(
  { links, sessions, sessionMilliseconds, log }: ServeOptions,
  request: HttpRequest,
): HttpAnswer {
  const grant = links.take(tokenOf(request));
  if (grant === null)
    throw new ApiError('Unauthorized', 'This link has expired, was already used, or is for another machine.');
  log.info({ user: grant.user.name, address: request.remoteAddress }, 'a user signed in to the dashboard');
  return jsonAnswer(201, { session: sessions.add(grant, sessionMilliseconds()) });
}

function viewServer({ sessions, views, hasQuorum }: ServeOptions): HttpHandler {
  const running = { operators: 0, users: 0 };
  const ended = () => new ApiError('Unauthorized', 'Your session has ended.');
  // Tokens cannot be checked without a quorum, and that is when the page is needed most.
  const isRevoked = async ({ credential }: Grant): Promise<boolean> =>
    credential !== null &&
    hasQuorum() &&
    (await within(credentialMilliseconds, credential.isValid())) === false;
  return async (request) => {
    const grant = sessions.find(tokenOf(request));
    if (grant === null) throw ended();
    const view = views.get(request.path);
    if (view === undefined) throw new ApiError('NotFound', 'There is no such page.');
    const pool = grant.credential === null ? 'operators' : 'users';
    if (running[pool] >= maxRunningViews)
      throw new ApiError('TooManyRequests', 'The machine is busy with other clients.');
    running[pool] += 1;
    try {
      if (await isRevoked(grant)) {
        sessions.take(tokenOf(request));
        throw ended();
      }
      const answer = jsonAnswer(200, await view(grant.user, request.query));
      return await compressed(answer, request.headers['accept-encoding']);
    } finally {
      running[pool] -= 1;
    }
  };
}

/** Loads the files when the first browser asks. */
function fileServer({ readFiles }: ServeOptions): HttpHandler {
  const load = async () => {
    const all = Object.entries(await readFiles()).map(
      async ([path, { type, text }]) =>
        [path, { type, plain: Buffer.from(text), packed: await promisify(gzip)(text) }] as const,
    );
    return new Map(await Promise.all(all));
  };
  let files: ReturnType<typeof load> | undefined;
  return async ({ path, headers }) => {
    files ??= load();
    const file = (await files).get(path);
    if (file === undefined) throw new ApiError('NotFound', 'There is no such page.');
    const type = { 'content-type': `${file.type}; charset=utf-8` };
    return takesGzip(headers['accept-encoding'])
      ? { code: 200, headers: { ...type, 'content-encoding': 'gzip' }, body: [file.packed] }
      : { code: 200, headers: type, body: [file.plain] };
  };
}
