/**
 * Sends a review to an admission or conversion webhook over HTTPS, at a URL or at a service of the cluster.
 * The answer has a size limit and a time limit. (k8s.io/apiserver/pkg/util/webhook)
 */
import https from 'node:https';
import { isNestedDeeper } from '../../api/objects/nesting.ts';
import { parseJson, stringifyJson } from '../../api/schemas/json-text.ts';
import { proxyAgentFor } from './proxy-agent.ts';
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
    const bytes = await post(url, await connectionOf(address, url, resolve), review, options);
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

interface Connection {
  readonly host: string;
  readonly port: number;
  readonly servername: string;
  readonly ca: string | undefined;
  /** The agent of the proxy. False if no proxy is needed; the request then gets its own connection. */
  readonly agent: https.Agent | false;
}

async function connectionOf(
  { caBundle, service }: WebhookAddress,
  { hostname, port }: URL,
  resolve: ResolveService,
): Promise<Connection> {
  const number = port === '' ? usualPort : Number(port);
  const host = hostname.replace(/^\[|\]$/g, '');
  const bundle = String(caBundle ?? '');
  const ca = bundle === '' ? undefined : Buffer.from(bundle, 'base64').toString();
  if (service === undefined) {
    const agent = proxyAgentFor(host) ?? false;
    return { host, port: number, servername: isAddress(host) ? '' : host, ca, agent };
  }
  const found = await resolve(service.namespace ?? '', service.name ?? '', number);
  return { ...found, servername: host, ca, agent: false };
}

/** TLS does not allow IP addresses as server names. */
function isAddress(host: string): boolean {
  return host.includes(':') || /^[0-9.]+$/.test(host);
}

function post(
  url: URL,
  { ca, ...place }: Connection,
  review: object,
  { timeoutSeconds, maxBytes }: AskOptions,
): Promise<Buffer> {
  const body = Buffer.from(stringifyJson(review));
  const headers = {
    host: url.host,
    'content-type': 'application/json',
    accept: 'application/json',
    'content-length': body.length,
  };
  return new Promise((resolve, reject) => {
    const request = https.request({
      ...place,
      ...(ca === undefined ? {} : { ca }),
      method: 'POST',
      path: `${url.pathname}${url.search}`,
      headers,
      signal: AbortSignal.timeout(timeoutSeconds * 1_000),
    });
    request.once('error', reject);
    request.once('response', (response) => {
      const { statusCode = 0 } = response;
      readAnswer(response, maxBytes).then((bytes) => {
        if (statusCode >= 200 && statusCode < 300) resolve(bytes);
        else reject(new Error(`the server answered with the code ${statusCode}`));
      }, reject);
    });
    request.end(body);
  });
}
