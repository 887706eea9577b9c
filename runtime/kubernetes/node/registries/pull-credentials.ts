/** Collects the credentials for one pull, from the pod's pull secrets and from the logins in `registries`. */

import { messageOf } from '../../../base/message-of.ts';
import type { Registry } from '../../../config/registries-schema.ts';
import type { Pod, Secret } from '../../api/schemas/generated/types/api-core-v1.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { resources } from '../../client/object-ref.ts';
import { type Credential, credentialsIn } from '../images/credentials.ts';
import { endpointsOf, parseImageName } from './endpoints.ts';

export interface CredentialSources {
  /** The node's client, which may read the Secrets of its pods. */
  readonly api: ApiClient;
  /** A client that may read the Secrets of `kube-system`. */
  readonly logins: Pick<ApiClient, 'get'>;
  readonly registries: readonly Registry[];
  /** Called for each Secret that cannot be used. */
  readonly warn: (message: string, cause: unknown) => void;
}

/** Returns the credentials in the order in which to try them: by server, and those of the pod first. */
export async function pullCredentials(
  { api, logins, registries, warn }: CredentialSources,
  pod: Pod,
  image: string,
): Promise<readonly Credential[]> {
  const { host, repository } = parseImageName(image);
  const endpoints = endpointsOf(registries, host);
  const hasMirrors = endpoints.some((endpoint) => endpoint.host !== host);
  const skip = (what: string) => (error: unknown) => {
    warn(`Unable to use ${what}: ${messageOf(error)}`, error);
    return [];
  };
  const all: Credential[] = [];
  for (const { host: server, origin, prefix, login } of endpoints) {
    const wanted = server === host && prefix === '' ? image : `${server}${prefix}/${repository}`;
    // Admission has already added the service account's pull secrets to the pod.
    const reads = (pod.spec?.imagePullSecrets ?? []).map(({ name = '' }) =>
      readSecret(api, pod.metadata?.namespace ?? '', name)
        .then((secret) => credentialsIn(secret, wanted))
        .catch(skip(`the image pull secret "${name}"`)),
    );
    if (login !== undefined)
      reads.push(
        readSecret(logins, 'kube-system', login)
          .then((secret) => loginIn(secret, wanted))
          .catch(skip(`the login of the registry ${server}, the Secret "${login}" in kube-system`)),
      );
    // Without `serverAddress`, containerd would give the password of one server to all others.
    const scope = hasMirrors ? { serverAddress: origin } : {};
    all.push(...(await Promise.all(reads)).flat().map((credential) => ({ ...credential, ...scope })));
  }
  return all;
}

async function readSecret(api: Pick<ApiClient, 'get'>, namespace: string, name: string): Promise<Secret> {
  return await api.get({ ...resources.secrets, namespace, name });
}

function loginIn(secret: Secret, image: string): readonly Credential[] {
  const { username, password } = secret.data ?? {};
  const decode = (text: string): string => Buffer.from(text, 'base64').toString('utf8');
  if (username !== undefined && password !== undefined)
    return [{ username: decode(username), password: decode(password) }];
  const found = credentialsIn(secret, image);
  if (found.length === 0) throw new Error(`it has no entry for ${image}: correct its --docker-server`);
  return found;
}
