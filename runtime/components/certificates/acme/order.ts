/** Orders one certificate, and proves its host names by HTTP-01 (RFC 8555, 7.4 and 8.3). */
import { listAt, objectAt, stringAt, stringsAt } from '../../../kubernetes/api/objects/read-path.ts';
import type { Account } from './account.ts';
import { AcmeError, refusal } from './transport.ts';

export interface OrderOptions {
  readonly account: Account;
  readonly hosts: readonly string[];
  /** PKCS #10 in base64url. */
  readonly request: string;
  /** Resolves when the ingress serves these answers, by token. */
  readonly publish: (answers: Readonly<Record<string, string>>) => Promise<void>;
  readonly wait: (milliseconds: number) => Promise<void>;
}

/** The pause between polls grows by this step. All polls together take about two minutes. */
const pollMilliseconds = 250;
const maxPolls = 30;

/** Returns the chain in PEM. Rejects with `AcmeError`. */
export async function orderCertificate(options: OrderOptions): Promise<string> {
  const { account, hosts, request } = options;
  const order = await account.post(account.newOrder, {
    identifiers: hosts.map((value) => ({ type: 'dns', value })),
  });
  const url = order.headers.location ?? '';
  await authorize(options, stringsAt(order.json, 'authorizations').slice(0, hosts.length));
  await poll(options, url, 'ready');
  await account.post(stringAt(order.json, 'finalize'), { csr: request });
  return (await account.post(stringAt(await poll(options, url, 'valid'), 'certificate'))).text;
}

async function authorize(options: OrderOptions, authorizations: readonly string[]): Promise<void> {
  const { account, publish } = options;
  const open = new Map<string, string>();
  for (const url of authorizations) {
    const { json } = await account.post(url);
    if (stringAt(json, 'status') === 'valid') continue;
    const challenge = challengeIn(json);
    const token = stringAt(challenge, 'token');
    if (!/^[\w-]{1,253}$/.test(token))
      throw new AcmeError('unsupported', 'The ACME server offers no HTTP-01 challenge: use another server.');
    open.set(token, stringAt(challenge, 'url'));
  }
  if (open.size === 0) return;
  await publish(
    Object.fromEntries([...open.keys()].map((token) => [token, `${token}.${account.thumbprint}`])),
  );
  for (const url of open.values()) await account.post(url, {});
  for (const url of authorizations) await poll(options, url, 'valid');
}

function challengeIn(authorization: unknown): unknown {
  return listAt(authorization, 'challenges').find((one) => stringAt(one, 'type') === 'http-01');
}

async function poll({ account, wait }: OrderOptions, url: string, wanted: string): Promise<unknown> {
  for (let polls = 1; polls <= maxPolls; polls += 1) {
    const answer = await account.post(url);
    const status = stringAt(answer.json, 'status');
    if (status === wanted) return answer.json;
    if (!['pending', 'processing', 'ready'].includes(status))
      throw refusal(answer, objectAt(challengeIn(answer.json) ?? answer.json, 'error'));
    await wait(polls * pollMilliseconds);
  }
  throw new AcmeError(
    'slow',
    'The ACME server has not finished the order in two minutes. It is repeated later.',
  );
}
