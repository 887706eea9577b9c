/**
 * Checks whether the objects in the claims of a service account token still exist: the account, and the pod,
 * Secret or node to which the token is bound. A token is invalid if its account was deleted, even if an
 * account of the same name exists again. (pkg/serviceaccount/claims.go, legacy.go)
 */
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { stringAt } from '../../api/objects/read-path.ts';
import { notFound } from '../../api/status.ts';
import type { AccountClaims, BoundReference, LegacyClaims } from './account-claims.ts';
import { readAccountUserName } from './service-account-name.ts';
import { leewaySeconds } from './token-times.ts';

/** Reads current objects. Resolves with null if an object does not exist. */
export interface BoundObjects {
  readonly serviceAccount: (namespace: string, name: string) => Promise<ApiObject | null>;
  readonly pod: (namespace: string, name: string) => Promise<ApiObject | null>;
  readonly secret: (namespace: string, name: string) => Promise<ApiObject | null>;
  readonly node: (name: string) => Promise<ApiObject | null>;
}

/** The cleanup controller sets this label on legacy tokens that have not been used for a long time. */
const invalidSinceLabel = 'kubernetes.io/legacy-token-invalid-since';

/** Returns why the token is invalid, or null if it is valid. */
export async function checkBoundObjects(
  objects: BoundObjects,
  claims: AccountClaims,
  nowMilliseconds: number,
): Promise<string | null> {
  const { namespace, account, secret, pod, node } = claims;
  const wrong = await checkAccount(objects, namespace, account, nowMilliseconds);
  if (wrong !== null) return wrong;
  if (secret !== null) {
    const why = checkOne('secret', await objects.secret(namespace, secret.name), secret, nowMilliseconds);
    if (why !== null) return why;
  }
  if (pod !== null) return checkOne('pod', await objects.pod(namespace, pod.name), pod, nowMilliseconds);
  // The token of a pod also names the pod's node. That node is not checked, because the pod may outlive its
  // node.
  return node === null ? null : checkOne('node', await objects.node(node.name), node, nowMilliseconds);
}

/** Returns why a legacy token is invalid, or null if it is valid. */
export async function checkLegacyObjects(
  objects: BoundObjects,
  claims: LegacyClaims,
  token: string,
  nowMilliseconds: number,
): Promise<string | null> {
  const malformed = checkLegacyClaims(claims);
  if (malformed !== null) return malformed;
  const { namespace, account } = claims;
  const secret = await objects.secret(namespace, claims.secret);
  if (secret === null || isLongDeleted(secret, nowMilliseconds))
    return 'service account token has been invalidated';
  if (Buffer.from(stringAt(secret, 'data', 'token'), 'base64').toString() !== token) {
    return "service account token does not match server's copy";
  }
  const wrong = await checkAccount(objects, namespace, account, nowMilliseconds);
  if (wrong !== null) return wrong;
  if (stringAt(secret, 'metadata', 'labels', invalidSinceLabel) === '') return null;
  return `the token in secret ${namespace}/${claims.secret} for service account ${namespace}/${account.name} has been marked invalid. Use tokens from the TokenRequest API or manually created secret-based tokens, or remove the '${invalidSinceLabel}' label from the secret to temporarily allow use of this token`;
}

function checkLegacyClaims({ subject, namespace, secret, account }: LegacyClaims): string | null {
  if (subject === '') return 'sub claim is missing';
  if (namespace === '') return 'namespace claim is missing';
  if (secret === '') return 'secretName claim is missing';
  if (account.name === '') return 'serviceAccountName claim is missing';
  if (account.uid === '') return 'serviceAccountUID claim is missing';
  const named = readAccountUserName(subject);
  const isSame = named?.namespace === namespace && named.name === account.name;
  return isSame ? null : 'sub claim is invalid';
}

async function checkAccount(
  objects: BoundObjects,
  namespace: string,
  { name, uid }: BoundReference,
  nowMilliseconds: number,
): Promise<string | null> {
  const account = await objects.serviceAccount(namespace, name);
  if (account === null) return notFound({ group: '', resource: 'serviceaccounts' }, name).message;
  if (isLongDeleted(account, nowMilliseconds)) return `service account ${namespace}/${name} has been deleted`;
  const found = account.metadata.uid ?? '';
  return found === uid ? null : `service account UID (${found}) does not match claim (${uid})`;
}

function checkOne(
  kind: 'secret' | 'pod' | 'node',
  object: ApiObject | null,
  { uid }: BoundReference,
  nowMilliseconds: number,
): string | null {
  if (object === null || isLongDeleted(object, nowMilliseconds))
    return 'service account token has been invalidated';
  const found = object.metadata.uid ?? '';
  return found === uid
    ? null
    : `${kind} UID (${found}) does not match service account ${kind} ref claim (${uid})`;
}

/**
 * Whether the object was deleted more than `leewaySeconds` ago. The leeway is needed because the clocks of
 * two machines may differ.
 */
function isLongDeleted(object: ApiObject, nowMilliseconds: number): boolean {
  const { deletionTimestamp } = object.metadata;
  return (
    typeof deletionTimestamp === 'string' &&
    Date.parse(deletionTimestamp) < nowMilliseconds - leewaySeconds * 1_000
  );
}
