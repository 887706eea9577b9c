/** Sends one request to an ACME server, through the machine's proxy, and explains its failures. */
import { once } from 'node:events';
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';
import https from 'node:https';
import { messageOf } from '../../../base/message-of.ts';
import { stringAt } from '../../../kubernetes/api/objects/read-path.ts';
import { agentForUrl } from '../../../kubernetes/apiserver/outgoing/proxy-agent.ts';

export class AcmeError extends Error {
  override readonly name = 'AcmeError';
  /** `unreachable`, or the last part of the problem's type (RFC 8555, 6.7). */
  readonly code: string;
  /** How long the server asks us to wait. */
  readonly waitMilliseconds: number;

  constructor(code: string, message: string, waitMilliseconds = 0) {
    super(message);
    this.code = code;
    this.waitMilliseconds = waitMilliseconds;
  }
}

export interface Answer {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly text: string;
  /** Null if the text is not JSON. */
  readonly json: unknown;
}

export interface Connection {
  /** In PEM; '' for the CAs that the machine trusts. */
  readonly ca: string;
  readonly signal: AbortSignal;
}

const limitMilliseconds = 30_000;
const maxCharacters = 256 * 1024;

/** Posts `body`, if there is one. Rejects with `AcmeError` if no answer arrives. */
export async function send({ ca, signal }: Connection, url: string, body?: string): Promise<Answer> {
  let timer: NodeJS.Timeout | undefined;
  try {
    const request = https.request(url, {
      method: body === undefined ? 'GET' : 'POST',
      headers: { 'user-agent': 'trivet', 'content-type': 'application/jose+json' },
      agent: agentForUrl(new URL(url)),
      ca: ca || undefined,
      signal,
    });
    timer = setTimeout(() => request.destroy(new Error('no answer in 30 seconds')), limitMilliseconds);
    // An error after the headers also ends the loop below.
    request.on('error', () => {}).end(body);
    const [response] = (await once(request, 'response')) as [IncomingMessage];
    let text = '';
    for await (const piece of response.setEncoding('utf8')) {
      text += piece;
      if (text.length > maxCharacters) throw new Error('its answer is too long');
    }
    return { status: response.statusCode ?? 0, headers: response.headers, text, json: parse(text) };
  } catch (error) {
    const why = messageOf(error) || stringAt(error, 'code');
    const advice = /certificate/.test(why)
      ? 'the clock, and the setting acmeCa'
      : 'the network, and the setting acmeServer';
    throw new AcmeError('unreachable', `The ACME server cannot be reached (${why}): check ${advice}.`);
  } finally {
    clearTimeout(timer);
  }
}

/** @param problem a problem document, which may be a part of the answer */
export function refusal({ status, headers }: Answer, problem: unknown): AcmeError {
  const code = stringAt(problem, 'type').split(':').at(-1) ?? '';
  const detail = stringAt(problem, 'detail').slice(0, 400) || `HTTP status ${status}`;
  const retry = headers['retry-after'] ?? '';
  const wait = /^\d+$/.test(retry)
    ? Number(retry) * 1000
    : Date.parse(retry) - Date.parse(headers.date ?? '');
  return new AcmeError(code, `The ACME server refuses (${detail}). ${adviceFor(code)}`, wait || 0);
}

function adviceFor(code: string): string {
  if (['connection', 'dns', 'unauthorized', 'incorrectResponse'].includes(code))
    return 'Each host name must lead from that server to port 80 of the ingress.';
  if (['rejectedIdentifier', 'caa'].includes(code))
    return 'Correct the host name, or add the annotation trivet/issuer=site.';
  if (['rateLimited', 'serverInternal'].includes(code)) return 'The order is repeated later.';
  return 'Check the settings acmeServer and acmeEmail.';
}

function parse(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return null;
  }
}
