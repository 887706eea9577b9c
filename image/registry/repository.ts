/** Downloads from one repository of a registry into the cache (OCI distribution specification, "Pull"). */

import type { IncomingMessage } from 'node:http';
import { setTimeout } from 'node:timers/promises';
import type { Registry } from '../../runtime/config/registries-schema.ts';
import { isReachedDirectly } from '../../runtime/kubernetes/apiserver/outgoing/proxy-agent.ts';
import { authorize, type Login } from '../../runtime/kubernetes/node/registries/authorize.ts';
import { endpointsOf, type ImageName } from '../../runtime/kubernetes/node/registries/endpoints.ts';
import { StatusError } from '../../runtime/kubernetes/node/registries/errors.ts';
import {
  type Answer,
  type Connection,
  get,
  readAnswer,
} from '../../runtime/kubernetes/node/registries/send.ts';
import type { Cache } from '../cache/cache.ts';
import { digestOf } from '../containers/write-image.ts';
import { hasBlob, notCached, type Part, recallTag, rememberTag, storeBlob } from './blob-store.ts';
import { findLogin } from './logins.ts';
import { manifestTypes, parseManifest } from './manifest.ts';
import { explainFailure, isPlainHttp, retrySeconds } from './refusals.ts';

export interface RegistryAccess extends Connection {
  readonly cache: Cache;
  readonly offline: boolean;
  /** Only `ca` and `plainHttp` count. Mirrors and logins belong to the site's network. */
  readonly registries: readonly Registry[];
}

const maxRetries = 3;

/** All methods reject with a `BuildError`, whose message continues a line that names the image. */
export class Repository {
  readonly #name: ImageName;
  readonly #access: RegistryAccess;
  #origin: string;
  #login: Promise<Login | null> | undefined;
  #hasLogin = false;
  #authorization: string | undefined;

  constructor(name: ImageName, access: RegistryAccess) {
    const { host } = name;
    const { ca, plainHttp } = access.registries.find((one) => one.host === host) ?? {};
    this.#name = name;
    this.#access = { ...access, certificates: [...access.certificates, ...(ca === undefined ? [] : [ca])] };
    this.#origin = endpointsOf([{ host, plainHttp }], host)[0]!.origin;
  }

  /** Returns the digest of the tag's manifest, which is then in the cache. */
  async resolveTag(tag: string): Promise<string> {
    const { cache, offline } = this.#access;
    const { host, repository } = this.#name;
    const name = `${host}/${repository}:${tag}`;
    if (offline) return recallTag(cache, name);
    return this.#download(
      `manifests/${tag}`,
      `has no tag ${tag} of ${repository}: correct the name or the tag`,
      async (response) => {
        const bytes = await readAnswer(response);
        parseManifest(bytes);
        const digest = digestOf(bytes);
        await storeBlob(cache, { digest, size: bytes.length }, [bytes]);
        await rememberTag(cache, name, digest);
        return digest;
      },
    );
  }

  async fetchManifest(digest: string): Promise<void> {
    const { cache } = this.#access;
    if (hasBlob(cache, digest)) return;
    const missing = `does not have ${digest}: push it again, or take what the tag names now by building without --lock and without a digest`;
    await this.#download(`manifests/${digest}`, missing, async (response) => {
      const bytes = await readAnswer(response);
      await storeBlob(cache, { digest, size: bytes.length }, [bytes]);
    });
  }

  async fetchBlob(part: Part): Promise<void> {
    const { cache } = this.#access;
    if (hasBlob(cache, part.digest)) return;
    const missing = `lacks the part ${part.digest}: push the image again`;
    await this.#download(`blobs/${part.digest}`, missing, (response) => storeBlob(cache, part, response));
  }

  async #download<T>(
    path: string,
    missing: string,
    read: (response: IncomingMessage) => Promise<T>,
  ): Promise<T> {
    if (this.#access.offline) throw notCached();
    for (let attempt = 0; ; attempt += 1) {
      let response: IncomingMessage | undefined;
      try {
        response = await this.#getWithLogin(path);
        if (response.statusCode !== 200) throw new StatusError(response);
        return await read(response);
      } catch (error) {
        response?.destroy();
        const seconds = attempt < maxRetries ? retrySeconds(error, attempt) : null;
        if (seconds === null)
          throw explainFailure(error, { host: this.#name.host, hasLogin: this.#hasLogin, missing });
        await setTimeout(seconds * 1000);
      }
    }
  }

  /** Any request can be challenged, because tokens expire during long downloads. */
  async #getWithLogin(path: string): Promise<IncomingMessage> {
    const first = await this.#get(path);
    if (first.response.statusCode !== 401 || first.url.origin !== new URL(this.#origin).origin)
      return first.response;
    first.response.destroy();
    this.#login ??= findLogin(this.#name, this.#access.environment);
    const login = await this.#login;
    this.#hasLogin = login !== null;
    this.#authorization = await authorize(this.#access, first, this.#name.repository, login);
    return (await this.#get(path)).response;
  }

  async #get(path: string): Promise<Answer> {
    const url = new URL(`/v2/${this.#name.repository}/${path}`, this.#origin);
    const authorization = this.#authorization;
    try {
      return await get(this.#access, url, {
        accept: [...manifestTypes, '*/*'].join(', '),
        ...(authorization && { authorization }),
      });
    } catch (error) {
      // As for Docker, a registry on this machine needs no TLS.
      if (url.protocol === 'http:' || !isPlainHttp(error) || !isReachedDirectly(url.hostname, ''))
        throw error;
      this.#origin = this.#origin.replace('https:', 'http:');
      return this.#get(path);
    }
  }
}
