/**
 * Sends a review to an admission or conversion webhook over HTTPS, at a URL or at a service of the cluster.
 * The answer has a size limit and a time limit. (k8s.io/apiserver/pkg/util/webhook)
 */

import { timeoutSignal } from '../../../base/host/time.ts';
import { send } from '../../../base/http/send.ts';
import { portOf } from '../../../base/http/url-parts.ts';
import { isNestedDeeper } from '../../api/objects/nesting.ts';
import { parseJson, stringifyJson } from '../../api/schemas/json-text.ts';
import { readAnswer } from './read-answer.ts';

export interface WebhookAddress {
  readonly url?: string | undefined;
  readonly service?: ServiceReference | undefined;
  /** PEM in Base64. */
  readonly caBundle?: string | undefined;
}

interface ServiceReference {
  readonly namespace?: string;
  readonly name?: string;
  readonly path?: string | undefined;
  readonly port?: number | undefined;
}

export interface AskOptions {
  readonly timeoutSeconds: number;
  /** The maximum size of the answer. */
  readonly maxBytes: number;
}

/** Finds an address at which a service can be reached now. Rejects if it has no endpoints. */
export type ResolveService = (
  namespace: string,
  name: string,
  port: number,
) => Promise<{ readonly host: string; readonly port: number }>;

const usualPort = 443;

/**
 * @returns the JSON of the answer. Rejects with an `Error` whose message gives the reason. The message also
 * names the webhook's URL, if that URL is valid
 */
export async function askWebhook(
  address: WebhookAddress,
  resolve: ResolveService,
  review: object,
  options: AskOptions,
): Promise<unknown> {
  const url = urlOf(address);
  url.searchParams.set('timeout', `${options.timeoutSeconds}s`);
  try {
    const { service, caBundle } = address;
    const response = await send(url, {
      address: service && (await resolve(service.namespace ?? '', service.name ?? '', portOf(url))),
      trust: { only: Buffer.from(String(caBundle ?? ''), 'base64').toString() },
      headers: { 'content-type': 'application/json', accept: 'application/json' },
      body: stringifyJson(review),
      signal: timeoutSignal(options.timeoutSeconds * 1_000),
    });
    const bytes = await readAnswer(response, options.maxBytes);
    const { statusCode = 0 } = response;
    if (statusCode < 200 || statusCode > 299)
      throw new Error(`the server answered with the code ${statusCode}`);
    if (isNestedDeeper(bytes)) throw new Error('the answer is nested too deeply');
    return parseJson(bytes.toString('utf8'));
  } catch (error) {
    const { name, message } = error as Error;
    const why = name === 'TimeoutError' || name === 'AbortError' ? 'context deadline exceeded' : message;
    throw new Error(`Post "${url.href}": ${why}`, { cause: error });
  }
}

function urlOf({ url, service }: WebhookAddress): URL {
  const { namespace = '', name = '', port = usualPort, path = '' } = service ?? {};
  const own = service === undefined ? (url ?? '') : `https://${name}.${namespace}.svc:${port}${path}`;
  if (!URL.canParse(own)) throw new Error(`${JSON.stringify(own)} is no URL`);
  const target = new URL(own);
  if (target.protocol !== 'https:') throw new Error("the webhook's URL does not begin with https://");
  return target;
}
