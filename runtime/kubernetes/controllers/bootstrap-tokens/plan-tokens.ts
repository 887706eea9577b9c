/**
 * Bootstrap tokens, with which machines request their first certificate. Expired tokens are deleted. The
 * ConfigMap `cluster-info` is signed with each valid token, because a joining machine must verify this
 * ConfigMap before it can trust the server. (pkg/controller/bootstrap; k8s.io/cluster-bootstrap/token/jws)
 * Pure.
 */
import { createHmac } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import type { ObjectLike } from '../../api/objects/object-bytes.ts';
import { isDeleted } from '../../api/objects/object-state.ts';
import type { ConfigMap, Secret } from '../../api/schemas/generated/types/api-core-v1.ts';
import { expiresIn } from '../../apiserver/authentication/bootstrap-token.ts';
import { resources } from '../../client/object-ref.ts';
import { removalOf, type Write } from '../../client/writes.ts';

export const tokenType = 'bootstrap.kubernetes.io/token';
const signaturePrefix = 'jws-kubeconfig-';

/** Milliseconds until the token expires, at least 0; null if it never does. */
export function tokenExpiresIn(secret: ObjectLike<Secret>, nowMilliseconds: number): number | null {
  return expiresIn(textOf(secret, 'expiration'), nowMilliseconds);
}

export function planTokenRemoval(
  secret: ObjectLike<Secret> | null,
  nowMilliseconds: number,
): readonly Write[] {
  if (secret === null || tokenExpiresIn(secret, nowMilliseconds) !== 0) return [];
  return [removalOf(resources.secrets, secret)];
}

/**
 * @param clusterInfo the ConfigMap `kube-public/cluster-info`; null if it does not exist, in which case
 * nothing is signed
 */
export function planSignatures(
  clusterInfo: ObjectLike<ConfigMap> | null,
  secrets: readonly ObjectLike<Secret>[],
  nowMilliseconds: number,
): readonly Write[] {
  const kubeconfig = clusterInfo?.data?.kubeconfig ?? '';
  if (clusterInfo === null || kubeconfig === '') return [];
  const others = Object.entries(clusterInfo.data ?? {}).filter(([key]) => !key.startsWith(signaturePrefix));
  const signatures = secrets
    .filter((secret) => signs(secret, nowMilliseconds))
    .map((secret): [string, string] => {
      const id = textOf(secret, 'token-id');
      return [`${signaturePrefix}${id}`, detachedSignature(kubeconfig, id, textOf(secret, 'token-secret'))];
    });
  const data = Object.fromEntries([...others, ...signatures]);
  if (isDeepStrictEqual(data, clusterInfo.data)) return [];
  return [{ kind: 'update', of: resources.configMaps, object: { ...clusterInfo, data } }];
}

function signs(secret: ObjectLike<Secret>, nowMilliseconds: number): boolean {
  const id = textOf(secret, 'token-id');
  return (
    !isDeleted(secret) &&
    /^[a-z0-9]{6}$/.test(id) &&
    secret.metadata.name === `bootstrap-token-${id}` &&
    /^[a-z0-9]{16}$/.test(textOf(secret, 'token-secret')) &&
    tokenExpiresIn(secret, nowMilliseconds) !== 0 &&
    textOf(secret, 'usage-bootstrap-signing') === 'true'
  );
}

/** A JSON web signature with detached content (RFC 7515, appendix F) */
function detachedSignature(content: string, id: string, password: string): string {
  const encode = (text: string): string => Buffer.from(text).toString('base64url');
  const header = encode(JSON.stringify({ alg: 'HS256', kid: id }));
  const signature = createHmac('sha256', password)
    .update(`${header}.${encode(content)}`)
    .digest('base64url');
  return `${header}..${signature}`;
}

function textOf(secret: ObjectLike<Secret>, key: string): string {
  return Buffer.from(secret.data?.[key] ?? '', 'base64').toString();
}
