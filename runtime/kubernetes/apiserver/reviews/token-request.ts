/**
 * Issues tokens for service accounts, with a limited lifetime and audience. This is the subresource `token`,
 * which kubelets and `kubectl create token` use. (pkg/registry/core/serviceaccount/storage/token.go)
 */
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { isSet, objectAt, stringAt, stringsAt } from '../../api/objects/read-path.ts';
import { ApiError, conflict, type FieldError, invalid, notFound } from '../../api/status.ts';
import { accountClaims, type BoundReference } from '../authentication/account-claims.ts';
import type { BoundObjects } from '../authentication/bound-objects.ts';
import { signToken } from '../authentication/jwt.ts';
import type { SigningKey } from '../authentication/token-keys.ts';

export interface TokenIssuer {
  readonly issuer: string;
  readonly key: () => SigningKey;
  /** The audiences of this server. A token gets them if its request names none. */
  readonly ownAudiences: readonly string[];
  readonly objects: BoundObjects;
  /**
   * The maximum lifetime of a token, even if the request asks for more. If null, only the limit of 2^32
   * seconds applies.
   */
  readonly maxSeconds: number | null;
  readonly nowMilliseconds: () => number;
  /** A random UUID. */
  readonly makeId: () => string;
}

export interface IssuedToken {
  readonly object: ApiObject;
  readonly warnings: readonly string[];
}

const kind = { group: 'authentication.k8s.io', kind: 'TokenRequest' };
const defaultSeconds = 3_600;
/**
 * Kubelets request this lifetime for the tokens of pods. In old versions of Kubernetes, such tokens never
 * expired, so some programs read their token only once. To keep these programs working, a pod's token for
 * this API server is extended to a year if exactly this lifetime was requested. The token's claim `warnafter`
 * holds the time by which the program should have read a new token.
 */
const warnedSeconds = 3_607;
const extendedSeconds = 365 * 24 * 60 * 60;

/**
 * @param namespace the namespace of the service account, from the path of the request
 * @param name the name of the service account, from the path of the request
 * @throws ApiError
 */
export async function requestToken(
  issuer: TokenIssuer,
  namespace: string,
  name: string,
  request: ApiObject,
): Promise<IssuedToken> {
  checkNameAndNamespace(request, namespace, name);
  const account = await issuer.objects.serviceAccount(namespace, name);
  if (account === null) throw notFound({ group: '', resource: 'serviceaccounts' }, name);
  const { uid } = request.metadata;
  if (uid && uid !== account.metadata.uid) {
    const why = `the UID in the token request (${uid}) does not match the UID of the service account (${account.metadata.uid})`;
    throw conflict({ group: kind.group, resource: kind.kind }, name, why);
  }
  const asked = askedSeconds(request);
  checkSeconds(asked);
  const bound = await findBound(issuer.objects, namespace, name, request);
  const nowSeconds = Math.floor(issuer.nowMilliseconds() / 1_000);
  const { maxSeconds } = issuer;
  const isCut = maxSeconds !== null && maxSeconds > 0 && asked > maxSeconds;
  const seconds = isCut ? maxSeconds : asked;
  const named = stringsAt(request, 'spec', 'audiences');
  const audiences = named.length === 0 ? issuer.ownAudiences : named;
  const isOwn = audiences.every((one) => issuer.ownAudiences.includes(one));
  const isExtended = bound.pod !== null && seconds === warnedSeconds && isOwn;
  const { key, keyId } = issuer.key();
  const claims = accountClaims({
    namespace,
    account: { name, uid: account.metadata.uid ?? '' },
    ...bound,
    issuer: issuer.issuer,
    audiences,
    tokenId: issuer.makeId(),
    nowSeconds,
    validSeconds: isExtended ? extendedSeconds : seconds,
    warnAfterSeconds: isExtended ? seconds : null,
  });
  const status = {
    token: signToken(claims, key, keyId),
    expirationTimestamp: writeTime(nowSeconds + seconds),
  };
  const metadata = { ...request.metadata, name, namespace, creationTimestamp: writeTime(nowSeconds) };
  const spec = { ...objectAt(request, 'spec'), audiences, expirationSeconds: seconds };
  const warning = `requested expiration of ${asked} seconds shortened to ${maxSeconds} seconds`;
  return { object: { ...request, metadata, spec, status }, warnings: isCut ? [warning] : [] };
}

function checkNameAndNamespace({ metadata }: ApiObject, namespace: string, name: string): void {
  const { name: ownName = '', namespace: ownNamespace = '' } = metadata;
  if (ownName !== '' && ownName !== name) {
    const why = 'must match the service account name if specified';
    throw invalid(kind, name, [wrong('metadata.name', ownName, why)]);
  }
  if (ownNamespace !== '' && ownNamespace !== namespace) {
    const why = 'must match the service account namespace if specified';
    throw invalid(kind, name, [wrong('metadata.namespace', ownNamespace, why)]);
  }
}

function askedSeconds(request: ApiObject): number {
  const { expirationSeconds } = objectAt(request, 'spec');
  return isSet(request, 'spec', 'expirationSeconds') ? Number(expirationSeconds) : defaultSeconds;
}

function checkSeconds(seconds: number): void {
  const field = 'spec.expirationSeconds';
  if (!(seconds >= 600)) {
    throw invalid(kind, '', [wrong(field, seconds, 'may not specify a duration less than 10 minutes')]);
  }
  if (seconds > 2 ** 32) {
    throw invalid(kind, '', [wrong(field, seconds, 'may not specify a duration larger than 2^32 seconds')]);
  }
}

interface Bound {
  readonly pod: BoundReference | null;
  readonly secret: BoundReference | null;
  readonly node: BoundReference | null;
}

const nothing: Bound = { pod: null, secret: null, node: null };

async function findBound(
  objects: BoundObjects,
  namespace: string,
  account: string,
  request: ApiObject,
): Promise<Bound> {
  if (!isSet(request, 'spec', 'boundObjectRef')) return nothing;
  const read = (field: string): string => stringAt(request, 'spec', 'boundObjectRef', field);
  const [apiVersion, boundKind, name] = [read('apiVersion'), read('kind'), read('name')];
  const kindOfBound = apiVersion.includes('/') ? '' : boundKind;
  switch (kindOfBound) {
    case 'Pod': {
      const pod = checkBound(await objects.pod(namespace, name), 'Pod', 'pods', name, read('uid'));
      if (stringAt(pod, 'spec', 'serviceAccountName') !== account) {
        const why = `cannot bind token for serviceaccount ${JSON.stringify(account)} to pod running with different serviceaccount name.`;
        throw new ApiError('BadRequest', why);
      }
      return { ...nothing, pod: referenceTo(pod), node: await nodeOf(objects, pod) };
    }
    case 'Secret': {
      const secret = checkBound(
        await objects.secret(namespace, name),
        'Secret',
        'secrets',
        name,
        read('uid'),
      );
      return { ...nothing, secret: referenceTo(secret) };
    }
    case 'Node': {
      const node = checkBound(await objects.node(name), 'Node', 'nodes', name, read('uid'));
      return { ...nothing, node: referenceTo(node) };
    }
    default:
      throw new ApiError(
        'BadRequest',
        `cannot bind token to object of type ${apiVersion}, Kind=${boundKind}`,
      );
  }
}

/** If the pod's node does not exist, the reference has only a name and no UID. */
async function nodeOf(objects: BoundObjects, pod: ApiObject): Promise<BoundReference | null> {
  const name = stringAt(pod, 'spec', 'nodeName');
  if (name === '') return null;
  const node = await objects.node(name);
  return node === null ? { name, uid: '' } : referenceTo(node);
}

function checkBound(
  object: ApiObject | null,
  boundKind: string,
  resource: string,
  name: string,
  uid: string,
): ApiObject {
  if (object === null) throw notFound({ group: '', resource }, name);
  if (uid === '' || uid === object.metadata.uid) return object;
  const why = `the UID in the bound object reference (${uid}) does not match the UID in record. The object might have been deleted and then recreated`;
  throw conflict({ group: '', resource: boundKind }, name, why);
}

function referenceTo({ metadata }: ApiObject): BoundReference {
  return { name: metadata.name ?? '', uid: metadata.uid ?? '' };
}

/** `metav1.Time`: RFC 3339 in UTC with whole seconds. */
function writeTime(seconds: number): string {
  return `${new Date(seconds * 1_000).toISOString().slice(0, 19)}Z`;
}

function wrong(field: string, value: unknown, why: string): FieldError {
  return { reason: 'FieldValueInvalid', field, message: `Invalid value: ${JSON.stringify(value)}: ${why}` };
}
