/** Reads an image's manifest from its registry with the pod's credentials, to learn which layers it needs. */

import { StatusError } from '../../../base/http/http-error.ts';
import { isLoopback } from '../../../base/http/proxy.ts';
import { basicLogin } from '../../../base/http/url-parts.ts';
import type { Registry } from '../../../config/registries-schema.ts';
import type { Credential } from '../../../kubernetes/node/images/credentials.ts';
import { type Login, RegistrySession } from '../../../kubernetes/node/registries/authorize.ts';
import { type Endpoint, endpointsOf } from '../../../kubernetes/node/registries/endpoints.ts';
import { parseReference } from '../../../kubernetes/node/registries/reference.ts';
import { readAnswer } from '../../../kubernetes/node/registries/send.ts';
import { blobOf, chooseManifest, digestSchema, mediaTypes, type ReadDocument } from '../manifest.ts';

export interface RemoteImage {
  readonly image: string;
  readonly credentials: readonly Credential[];
  readonly registries: readonly Registry[];
  /** The documents that this node has. Docker Hub counts each download of a manifest against its limit. */
  readonly readLocal: ReadDocument;
  readonly signal: AbortSignal;
}

/** Rejects with the last failure if no server gives the manifest. */
export async function readRemoteManifest(remote: RemoteImage) {
  let failure: unknown;
  for (const endpoint of endpointsOf(remote.registries, parseReference(remote.image).host).flatMap(
    withLoopback,
  )) {
    const own = remote.credentials.filter(
      ({ serverAddress }) => !serverAddress || serverAddress === endpoint.origin,
    );
    for (const login of own.length === 0 ? [null] : own.map(loginOf)) {
      try {
        return await readFrom(remote, endpoint, login);
      } catch (error) {
        remote.signal.throwIfAborted();
        failure = error;
      }
    }
  }
  throw failure;
}

/** As for containerd, a registry on this machine needs no TLS. */
function withLoopback(endpoint: Endpoint): readonly Endpoint[] {
  const url = new URL(endpoint.origin);
  const isLocal = url.protocol === 'https:' && endpoint.ca === undefined && isLoopback(url);
  return isLocal ? [endpoint, { ...endpoint, origin: `http://${url.host}` }] : [endpoint];
}

function loginOf({ username, password, identityToken, registryToken }: Credential): Login {
  if (identityToken) return { kind: 'identity', token: identityToken };
  if (registryToken) return { kind: 'access', token: registryToken };
  return { kind: 'password', basic: basicLogin(username ?? '', password ?? '') };
}

async function readFrom({ image, readLocal, signal }: RemoteImage, endpoint: Endpoint, login: Login | null) {
  const { host, repository, tag, digest } = parseReference(image);
  const connection = { certificates: [endpoint.ca ?? []].flat(), environment: process.env, signal };
  const path = `${endpoint.prefix}/${repository}`;
  const urlOf = (reference: string) =>
    new URL(
      `${endpoint.origin}/v2${path}/manifests/${reference}${endpoint.host === host ? '' : `?ns=${host}`}`,
    );
  const headers = { accept: Object.values(mediaTypes).join(', ') };
  const url = urlOf(digest ?? tag!);
  const session = new RegistrySession(connection, async () => login);
  const answer = await session.get(url, headers, 'HEAD');
  const response = answer.response.resume();
  // The target of a redirect may accept only GET.
  if (response.statusCode! >= 400 && answer.url === url) throw new StatusError(response);
  const download = async (from: URL): Promise<Buffer> => {
    const answer = (await session.get(from, headers)).response;
    if (answer.statusCode !== 200) throw new StatusError(answer.destroy());
    return await readAnswer(answer);
  };
  const read: ReadDocument = async (wanted) => {
    const bytes = (await readLocal(wanted)) ?? (await download(urlOf(wanted)));
    return blobOf(bytes).digest === wanted ? bytes : null;
  };
  const named =
    response.statusCode === 200 && digestSchema.safeParse(response.headers['docker-content-digest']).data;
  return await chooseManifest(read, await (named ? read(named) : download(url)));
}
