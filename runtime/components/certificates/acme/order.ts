/**
 * The steps of an order, whose host names are proved by HTTP-01 (RFC 8555, 7.4 and 8.3). Everything rejects
 * with `AcmeError`.
 */
import { retryAfterMilliseconds } from '../../../base/http/retry-after.ts';
import { listAt, objectAt, stringAt, stringsAt } from '../../../kubernetes/api/objects/read-path.ts';
import type { Account } from './account.ts';
import { AcmeError, type Answer, refusal } from './transport.ts';

export interface OrderOptions {
  readonly account: Account;
  readonly hosts: readonly string[];
  readonly url: string;
  /** PKCS #10 in base64url. */
  readonly request: string;
  /** Resolves when the ingress serves these answers, by token. */
  readonly publish: (answers: Readonly<Record<string, string>>) => Promise<void>;
  readonly wait: (milliseconds: number) => Promise<void>;
}

/** The pause between polls grows by this step, unless the server asks for a longer one. */
const pollMilliseconds = 250;
/** After this time, other orders get their turn. */
const maxPollingMilliseconds = 120_000;

/**
 * Returns the order's URL.
 * @param replaces the ID of the previous certificate, which exempts the order from limits (RFC 9773, 5)
 */
export async function createOrder(
  account: Account,
  hosts: readonly string[],
  replaces?: string,
): Promise<string> {
  const identifiers = hosts.map((value) => ({ type: 'dns', value }));
  try {
    const { location = '' } = (await account.post(account.newOrder, { identifiers, replaces })).headers;
    if (/^https:/i.test(location)) return location;
  } catch (error) {
    // The certificate may belong to an earlier account, or be replaced already. Servers differ in the code.
    const isAnswered = error instanceof AcmeError && error.kind !== 'free' && error.waitMilliseconds === 0;
    if (replaces === undefined || !isAnswered) throw error;
    return await createOrder(account, hosts);
  }
  throw new AcmeError('unsupported', 'The ACME server gives its order no https URL: use another server.');
}

/** Continues an order from whatever state it has. Returns the URL of its certificate. */
export async function completeOrder(options: OrderOptions): Promise<string> {
  const { account, hosts, url, request } = options;
  let order = await account.post(url);
  // The authorizations of an invalid order have the cause.
  if (['pending', 'invalid'].includes(statusOf(order))) {
    await authorize(options, stringsAt(order.json, 'authorizations').slice(0, hosts.length));
    order = await poll(options, url, await account.post(url));
  }
  if (statusOf(order) === 'ready')
    order = await account.post(stringAt(order.json, 'finalize'), { csr: request });
  return stringAt((await poll(options, url, order, ['valid'])).json, 'certificate');
}

async function authorize(options: OrderOptions, authorizations: readonly string[]): Promise<void> {
  const { account, publish } = options;
  const open = [];
  for (const url of authorizations) {
    const answer = await account.post(url);
    if (statusOf(answer) === 'valid') continue;
    if (statusOf(answer) !== 'pending') throw failureOf(answer);
    const challenge = challengeIn(answer.json);
    const token = stringAt(challenge, 'token');
    if (!/^[\w-]{1,253}$/.test(token))
      throw new AcmeError('unsupported', 'The ACME server offers no HTTP-01 challenge: use another server.');
    open.push({ url, token, challenge });
  }
  if (open.length === 0) return;
  await publish(Object.fromEntries(open.map(({ token }) => [token, `${token}.${account.thumbprint}`])));
  for (const { challenge } of open)
    if (stringAt(challenge, 'status') === 'pending') await account.post(stringAt(challenge, 'url'), {});
  for (const { url } of open) await poll(options, url, await account.post(url));
}

async function poll(
  { account, wait }: OrderOptions,
  url: string,
  first: Answer,
  wanted = ['ready', 'valid'],
): Promise<Answer> {
  let [answer, waited] = [first, 0];
  for (let polls = 1; !wanted.includes(statusOf(answer)); polls += 1) {
    if (!['pending', 'processing', 'ready'].includes(statusOf(answer))) throw failureOf(answer);
    const waitMilliseconds = Math.max(polls * pollMilliseconds, retryAfterMilliseconds(answer.headers) ?? 0);
    waited += waitMilliseconds;
    if (waited > maxPollingMilliseconds)
      throw new AcmeError(
        'busy',
        'The ACME server has not finished the order yet. It is asked again later.',
        { waitMilliseconds },
      );
    await wait(waitMilliseconds);
    answer = await account.post(url);
  }
  return answer;
}

/** Explains an order or authorization that has ended without success. */
function failureOf(answer: Answer): AcmeError {
  const problem = objectAt(challengeIn(answer.json) ?? answer.json, 'error');
  const detail = `the order is ${statusOf(answer).slice(0, 20) || 'unreadable'}`;
  return refusal(answer, { detail, ...problem }, stringAt(answer.json, 'identifier', 'value'));
}

function challengeIn(authorization: unknown): unknown {
  return listAt(authorization, 'challenges').find((one) => stringAt(one, 'type') === 'http-01');
}

function statusOf({ json }: Answer): string {
  return stringAt(json, 'status');
}
