/**
 * The token for the next page of a list. It holds the revision of the first page, and the key at which the
 * next page begins. Clients return it unchanged, and need not know its content. The format is that of
 * kube-apiserver. Pure.
 */
import { ApiError } from '../../api/status.ts';

export interface Continuation {
  /** -1 for the newest revision. */
  readonly revision: number;
  /** The next page begins at this key, which is written without the prefix of the list. Never empty. */
  readonly start: string;
}

const version = 'meta.k8s.io/v1';
const lengthLimit = 8192;

export function encodeContinue({ revision, start }: Continuation): string {
  return Buffer.from(JSON.stringify({ v: version, rv: revision, start })).toString('base64url');
}

/**
 * The token for the page that begins after an object.
 * @param place the object's key without the resource's prefix
 * @param below the namespace and a slash, or '' for all namespaces. This part of the key is left out of the
 * token
 */
export function continueAfter(place: string, below: string, revision: number): string {
  // The zero byte gives the smallest key after `place`.
  return encodeContinue({ revision, start: `${place.slice(below.length)}\0` });
}

/** Throws `ApiError` if the token is invalid. */
export function decodeContinue(token: string): Continuation {
  const { v, rv, start } = readToken(token) as { v?: unknown; rv?: unknown; start?: unknown };
  if (v !== version) throw refusal('server does not recognize this encoded version');
  if (!Number.isSafeInteger(rv) || (rv as number) < -1 || rv === 0)
    throw refusal('incorrect encoded start resourceVersion');
  if (typeof start !== 'string' || start === '') throw refusal('encoded start key empty');
  // A token must not give access to keys outside its list.
  if (start.startsWith('/') || start.split('/').includes('..'))
    throw refusal('encoded start key is not below the list');
  return { revision: rv as number, start };
}

function readToken(token: string): object {
  if (token.length > lengthLimit || !/^[-\w]+=*$/.test(token)) throw refusal('illegal base64 data');
  try {
    const value: unknown = JSON.parse(Buffer.from(token, 'base64url').toString());
    if (typeof value === 'object' && value !== null) return value;
  } catch {
    // The error is thrown below.
  }
  throw refusal('it is not a JSON object');
}

function refusal(why: string): ApiError {
  return new ApiError('BadRequest', `continue key is not valid: ${why}`);
}
