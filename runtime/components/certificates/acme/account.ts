/** Signs the requests of an ACME account (RFC 8555, 6.2 and 7.3). Everything rejects with `AcmeError`. */
import { createPublicKey, hash, type KeyObject, sign } from 'node:crypto';
import type { Directory } from './directory.ts';
import { type Answer, refusal, send } from './transport.ts';

export interface Account {
  /** Without a payload, the request reads the resource. */
  readonly post: (url: string, payload?: object) => Promise<Answer>;
  readonly newOrder: string;
  readonly thumbprint: string;
}

/** A server may refuse any nonce, and sends a new one with the refusal. */
const maxNonces = 20;

/** Creates the account, or finds it by its key, which is ECDSA P-256. */
export async function openAccount(directory: Directory, email: string, key: KeyObject): Promise<Account> {
  const { urlOf } = directory;
  // The thumbprint needs the fields in this order (RFC 7638).
  const { crv, kty, x, y } = createPublicKey(key).export({ format: 'jwk' });
  const jwk = { crv, kty, x, y };
  let identity: object = { jwk };
  let nonce: unknown;
  const post: Account['post'] = async (url, payload) => {
    for (let attempt = 1; ; attempt += 1) {
      nonce ??= (await send(directory, urlOf('newNonce'))).headers['replay-nonce'];
      const header = { alg: 'ES256', nonce, url, ...identity };
      nonce = undefined;
      const answer = await send(directory, url, signed(key, header, payload));
      nonce = answer.headers['replay-nonce'];
      if (answer.status < 300) return answer;
      const error = refusal(answer, answer.json);
      if (error.code !== 'badNonce' || attempt === maxNonces) throw error;
    }
  };
  const contact = email === '' ? [] : [`mailto:${email}`];
  const { status, headers } = await post(urlOf('newAccount'), { termsOfServiceAgreed: true, contact });
  identity = { kid: headers.location };
  // An existing account ignores the contact of that request.
  if (status === 200 && email !== '') await post(headers.location ?? '', { contact });
  return {
    post,
    newOrder: urlOf('newOrder'),
    thumbprint: hash('sha256', JSON.stringify(jwk), 'base64url'),
  };
}

function signed(key: KeyObject, header: object, payload: object | undefined): string {
  const [head, body] = [header, payload].map((part) =>
    Buffer.from(JSON.stringify(part) ?? '').toString('base64url'),
  );
  const signature = sign('sha256', Buffer.from(`${head}.${body}`), { key, dsaEncoding: 'ieee-p1363' });
  return JSON.stringify({ protected: head, payload: body, signature: signature.toString('base64url') });
}
