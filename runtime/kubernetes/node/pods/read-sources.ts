/** Reads the ConfigMaps, Secrets and tokens that a pod's containers and volumes need. */

import { repeat } from '../../../base/repeat.ts';
import type { ConfigMap, Pod, Secret, Service } from '../../api/schemas/generated/types/api-core-v1.ts';
import { readToken } from '../../apiserver/authentication/jwt.ts';
import { isNamespaceTerminating, nullIfMissing } from '../../client/answers.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { followClockSteps } from '../../client/machinery/clock-steps.ts';
import { resources } from '../../client/object-ref.ts';
import { ConfigError } from '../container/config-error.ts';
import type { NodeContext } from '../context.ts';
import type { FileSources, TokenProjection } from '../volumes/plan-files.ts';
import { namesInVariables, namesInVolumes } from '../volumes/source-names.ts';

/** A token is renewed after this fraction of its lifetime, but at the latest after `maxMilliseconds`. */
const renewShare = 0.8;
const maxMilliseconds = 24 * 60 * 60 * 1000;
/** The default lifetime of a token, the same as in upstream Kubernetes. */
const defaultSeconds = 3_607;
/** If the service account is missing, the next request follows after this time. */
const missingMilliseconds = 30_000;

interface KnownToken {
  /** Null if no token was issued yet, because the service account is missing. */
  readonly text: string | null;
  readonly renewAtMilliseconds: number;
}

interface TokenGrant {
  readonly expirationSeconds?: number | bigint;
}

interface ExpireTokensOptions extends Pick<NodeContext, 'onChange' | 'clock' | 'signal'> {
  readonly tokens: PodTokens;
  /** The IDs of the keys whose tokens the API accepts. Default: keys never change. */
  readonly keyIds?: (() => readonly string[]) | undefined;
}

const everyMilliseconds = 5_000;

/** Requests tokens for pods, and keeps them until they must be renewed. */
export class PodTokens {
  readonly #known = new Map<string, KnownToken>();
  readonly #client: ApiClient;
  readonly #now: () => number;

  /** @param now monotonic milliseconds */
  constructor(client: ApiClient, now: () => number) {
    this.#client = client;
    this.#now = now;
  }

  /** If the service account is missing, returns the last token, or null if there was none. */
  async get(
    { metadata, spec }: Pod,
    { audience = '', expirationSeconds, path }: TokenProjection,
  ): Promise<string | null> {
    const { name = '', namespace = '', uid = '' } = metadata ?? {};
    const key = [uid, audience, path].join('\0');
    const known = this.#known.get(key);
    if (known !== undefined && this.#now() < known.renewAtMilliseconds) return known.text;
    const seconds = Number(expirationSeconds ?? defaultSeconds);
    const ref = {
      ...resources.serviceAccounts,
      namespace,
      name: spec?.serviceAccountName ?? 'default',
      subresource: 'token',
    };
    const answer = await this.#client
      .post(ref, {
        kind: 'TokenRequest',
        apiVersion: 'authentication.k8s.io/v1',
        metadata: {},
        spec: {
          audiences: audience === '' ? [] : [audience],
          expirationSeconds: seconds,
          boundObjectRef: { kind: 'Pod', apiVersion: 'v1', name, uid },
        },
      })
      .catch(ignoreMissing);
    if (answer === null) {
      const last = known?.text ?? null;
      this.#known.set(key, { text: last, renewAtMilliseconds: this.#now() + missingMilliseconds });
      return last;
    }
    const { token: text } = answer.status as { readonly token: string };
    // The server may return a token with a shorter lifetime than requested.
    const { expirationSeconds: granted = seconds } = (answer.spec ?? {}) as TokenGrant;
    const lastsMilliseconds = Math.min(Number(granted) * 1000 * renewShare, maxMilliseconds);
    this.#known.set(key, { text, renewAtMilliseconds: this.#now() + lastsMilliseconds });
    return text;
  }

  /** Returns the milliseconds until a token of the pod must be renewed; null if the pod has no tokens. */
  renewInMilliseconds(uid: string): number | null {
    const own = [...this.#known].filter(([key]) => key.startsWith(`${uid}\0`));
    if (own.length === 0) return null;
    return Math.max(
      0,
      Math.min(...own.map(([, { renewAtMilliseconds }]) => renewAtMilliseconds)) - this.#now(),
    );
  }

  /** Makes the matching tokens due for renewal. Returns the UIDs of their pods. */
  expire(matches: (token: string) => boolean): readonly string[] {
    const nowMilliseconds = this.#now();
    const found = [...this.#known].filter(
      ([, { text, renewAtMilliseconds }]) =>
        renewAtMilliseconds > nowMilliseconds && text !== null && matches(text),
    );
    for (const [key, { text }] of found) this.#known.set(key, { text, renewAtMilliseconds: nowMilliseconds });
    return found.map(([key]) => key.slice(0, key.indexOf('\0')));
  }

  forget(uid: string): void {
    for (const key of this.#known.keys()) if (key.startsWith(`${uid}\0`)) this.#known.delete(key);
  }
}

export async function readSources(
  client: Pick<ApiClient, 'find'>,
  tokens: Pick<PodTokens, 'get'>,
  pod: Pod,
  services: readonly Service[],
): Promise<FileSources> {
  const namespace = pod.metadata?.namespace ?? '';
  const inVolumes = namesInVolumes(pod);
  const inVariables = namesInVariables(pod);
  const read = async <T>(resource: 'configMaps' | 'secrets'): Promise<ReadonlyMap<string, T | null>> => {
    const wanted = new Set([...inVolumes[resource], ...inVariables[resource]]);
    return new Map(
      await Promise.all(
        [...wanted].map(async (name): Promise<readonly [string, T | null]> => {
          const found = await client.find<unknown>({ ...resources[resource], namespace, name });
          return [name, found as T | null];
        }),
      ),
    );
  };
  const configMaps = await read<ConfigMap>('configMaps');
  const secrets = await read<Secret>('secrets');
  const texts = new Map<string, string>();
  for (const projection of inVolumes.tokens) {
    const text = await tokens.get(pod, projection);
    if (text !== null) texts.set(keyOf(projection), text);
  }
  return {
    configMap: (name) => configMaps.get(name) ?? null,
    secret: (name) => secrets.get(name) ?? null,
    services,
    token: (projection) => {
      const text = texts.get(keyOf(projection));
      if (text !== undefined) return text;
      throw new ConfigError(`serviceaccount "${pod.spec?.serviceAccountName ?? 'default'}" not found`);
    },
  };
}

function keyOf({ audience = '', path }: TokenProjection): string {
  return `${audience}\0${path}`;
}

/** A namespace that is being deleted issues no tokens. Its service accounts will soon be missing too. */
function ignoreMissing(error: unknown): null {
  return isNamespaceTerminating(error) ? null : nullIfMissing(error);
}

/**
 * Renews the tokens of pods early: when the clock is set, and when the cluster drops the key that signed
 * them. Resolves when `signal` is aborted.
 */
export async function expireTokens({
  tokens,
  keyIds,
  onChange,
  clock,
  signal,
}: ExpireTokensOptions): Promise<void> {
  const expire = (matches: (token: string) => boolean): void => {
    for (const uid of tokens.expire(matches)) onChange(uid);
  };
  void followClockSteps(clock, signal, () => expire(() => true));
  if (keyIds === undefined) return;
  await repeat({ clock, signal, everyMilliseconds }, () =>
    expire((token) => !keyIds().includes(readToken(token)?.keyId ?? '')),
  );
}
