/** Downloads from one repository of a registry into the cache (OCI distribution specification, "Pull"). */
import type { IncomingMessage } from 'node:http';
import { resume } from '../../../runtime/base/http/download.ts';
import { codeOf, reasonOf, remedyOf, StatusError } from '../../../runtime/base/http/http-error.ts';
import { isLoopback } from '../../../runtime/base/http/proxy.ts';
import { withRetries } from '../../../runtime/base/http/retry.ts';
import type { Registry } from '../../../runtime/config/registries-schema.ts';
import { type Login, RegistrySession } from '../../../runtime/kubernetes/node/registries/authorize.ts';
import { endpointsOf, type ImageName } from '../../../runtime/kubernetes/node/registries/endpoints.ts';
import { RegistryError } from '../../../runtime/kubernetes/node/registries/errors.ts';
import { type Connection, readAnswer } from '../../../runtime/kubernetes/node/registries/send.ts';
import { BuildError } from '../../base/build-error.ts';
import type { Cache } from '../../base/cache/cache.ts';
import { digestOf } from '../containers/write-image.ts';
import { hasBlob, notCached, type Part, recallTag, rememberTag, storeBlob } from './blob-store.ts';
import { findLogin } from './logins.ts';
import { manifestTypes, parseManifest } from './manifest.ts';

export interface RegistryAccess extends Connection {
  readonly cache: Cache;
  readonly offline: boolean;
  /** Only `ca` and `plainHttp` count. Mirrors and logins belong to the site's network. */
  readonly registries: readonly Registry[];
}

interface Request {
  readonly path: string;
  readonly method?: 'HEAD';
  readonly headers?: Readonly<Record<string, string>>;
}

/** All methods reject with a `BuildError`, whose message continues a line that names the image. */
export class Repository {
  readonly #name: ImageName;
  readonly #access: RegistryAccess;
  readonly #session: RegistrySession;
  #origin: string;
  #login: Promise<Login | null> | undefined;
  #hasLogin = false;

  constructor(name: ImageName, access: RegistryAccess) {
    const { host } = name;
    const { ca, plainHttp } = access.registries.find((one) => one.host === host) ?? {};
    this.#name = name;
    this.#access = { ...access, certificates: [...access.certificates, ...(ca === undefined ? [] : [ca])] };
    this.#session = new RegistrySession(this.#access, () => this.#findLogin());
    this.#origin = endpointsOf([{ host, plainHttp }], host)[0]!.origin;
  }

  /** Returns the digest of the tag's manifest, which is then in the cache. */
  async resolveTag(tag: string): Promise<string> {
    const { cache, offline } = this.#access;
    const { host, repository } = this.#name;
    const name = `${host}/${repository}:${tag}`;
    if (offline) return recallTag(cache, name);
    const path = `manifests/${tag}`;
    return this.#explained(`has no tag ${tag} of ${repository}: correct the name or the tag`, async () => {
      let digest = await this.#findCached(path);
      if (digest === null) {
        const bytes = await this.#readDocument(path);
        parseManifest(bytes);
        digest = digestOf(bytes);
        await storeBlob(cache, { digest, size: bytes.length }, [bytes]);
      }
      await rememberTag(cache, name, digest);
      return digest;
    });
  }

  async fetchManifest(digest: string): Promise<void> {
    const { cache } = this.#access;
    if (hasBlob(cache, digest)) return;
    const missing = `does not have ${digest}: push it again, or take what the tag names now by building without --lock and without a digest`;
    await this.#explained(missing, async () => {
      const bytes = await this.#readDocument(`manifests/${digest}`);
      await storeBlob(cache, { digest, size: bytes.length }, [bytes]);
    });
  }

  async fetchBlob(part: Part): Promise<void> {
    const { cache } = this.#access;
    if (hasBlob(cache, part.digest)) return;
    const missing = `lacks the part ${part.digest}: push the image again`;
    const pieces = resume((headers) => this.#get({ path: `blobs/${part.digest}`, headers }));
    await this.#explained(missing, () => storeBlob(cache, part, pieces));
  }

  async #explained<T>(missing: string, download: () => Promise<T>): Promise<T> {
    if (this.#access.offline) throw notCached();
    try {
      return await download();
    } catch (error) {
      throw explainFailure(error, { host: this.#name.host, hasLogin: this.#hasLogin, missing });
    }
  }

  /** Docker Hub counts GET against its limit, but not HEAD. After a refusal, GET finds out the reason. */
  async #findCached(path: string): Promise<string | null> {
    const response = await withRetries(() => this.#get({ path, method: 'HEAD' }));
    const digest = String(response.resume().headers['docker-content-digest']);
    const isNamed = response.statusCode === 200 && /^sha256:[0-9a-f]{64}$/.test(digest);
    return isNamed && hasBlob(this.#access.cache, digest) ? digest : null;
  }

  #readDocument(path: string): Promise<Buffer> {
    return withRetries(async () => {
      const response = await this.#get({ path });
      if (response.statusCode !== 200) throw new StatusError(response.destroy());
      return readAnswer(response);
    });
  }

  async #findLogin(): Promise<Login | null> {
    this.#login ??= findLogin(this.#name, this.#access.environment);
    const login = await this.#login;
    this.#hasLogin = login !== null;
    return login;
  }

  async #get(request: Request): Promise<IncomingMessage> {
    const url = new URL(`/v2/${this.#name.repository}/${request.path}`, this.#origin);
    const headers = { accept: [...manifestTypes, '*/*'].join(', '), ...request.headers };
    try {
      const { url: last, response } = await this.#session.get(url, headers, request.method);
      // The target of a redirect may accept only GET.
      if (response.statusCode !== 401 || last.origin === url.origin || request.method === 'HEAD')
        return response;
      response.destroy();
      throw refusedAfterRedirect(url, last);
    } catch (error) {
      // As for Docker, a registry on this machine needs no TLS.
      if (url.protocol === 'http:' || !isPlainHttp(error) || !isLoopback(url)) throw error;
      this.#origin = this.#origin.replace('https:', 'http:');
      return this.#get(request);
    }
  }
}

/** Explains failed requests. No message quotes a server or a proxy, because they may repeat a credential. */
function isPlainHttp(error: unknown): boolean {
  return /^(EPROTO|ERR_SSL_(WRONG_VERSION_NUMBER|PACKET_LENGTH_TOO_LONG))$/.test(codeOf(error));
}

function refusedAfterRedirect(asked: URL, { host }: URL): BuildError {
  return new BuildError(
    'registry',
    `${asked.host} redirects to ${host}, which needs a login, or has no such repository: use the image’s name at ${host}, and run "docker login ${host}".`,
  );
}

interface Attempt {
  readonly host: string;
  readonly hasLogin: boolean;
  /** The sentence for the status 404. */
  readonly missing: string;
}

function explainFailure(error: unknown, attempt: Attempt): unknown {
  if (error instanceof StatusError) return new BuildError('registry', describeStatus(error, attempt));
  if (error instanceof RegistryError) return new BuildError('registry', error.message);
  if (error instanceof BuildError || codeOf(error) === '') return error;
  const { host } = attempt;
  const code = codeOf(error);
  if (['ENOSPC', 'EDQUOT', 'EROFS'].includes(code) || (error as NodeJS.ErrnoException).path !== undefined)
    return new BuildError(
      'registry',
      `the cache cannot be written (${code}): make room on its disk, or set XDG_CACHE_HOME to another folder.`,
    );
  const advice = isPlainHttp(error)
    ? `if it has no TLS, add to the recipe: registries: [{ host: "${host}", plainHttp: true }]`
    : remedyOf(error, {
        authority: `check its certificate, or add its CA to the recipe: registries: [{ host: "${host}", ca: FILE }]`,
        otherwise: 'check the name, the network and HTTPS_PROXY, or build with --offline',
      });
  return new BuildError('registry', `the connection to ${host} fails (${reasonOf(error)}): ${advice}.`);
}

function describeStatus(
  { status, waitMilliseconds }: StatusError,
  { host, hasLogin, missing }: Attempt,
): string {
  if (status === 404) return `${host} ${missing}.`;
  if (status === 401 || status === 403)
    return `${host} ${hasLogin ? 'refuses your login' : 'needs a login'}, or has no such repository: check the name, and run "docker login ${host}".`;
  if (status !== 429) return `${host} answers with the status ${status}: check the name, or try again later.`;
  const when = waitMilliseconds === null ? 'later' : `in ${Math.ceil(waitMilliseconds / 1000)} seconds`;
  return `the rate limit of ${host} is reached: try again ${when}${hasLogin ? '' : `, or run "docker login ${host}"`}. Finished downloads stay in the cache.`;
}
