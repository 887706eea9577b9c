/** Sends one request to an ACME server, through the machine's proxy, and explains its failures. */
import type { IncomingHttpHeaders } from 'node:http';
import { remedyOf } from '../../../base/http/http-error.ts';
import { readBody } from '../../../base/http/read-body.ts';
import { retryAfterMilliseconds } from '../../../base/http/retry-after.ts';
import { send as sendHttp } from '../../../base/http/send.ts';
import { messageOf } from '../../../base/message-of.ts';
import { stringAt } from '../../../kubernetes/api/objects/read-path.ts';

/** A longer `Retry-After` is taken for a mistake. No limit of Let's Encrypt lasts longer. */
const maxWaitMilliseconds = 7 * 86_400_000;

export class AcmeError extends Error {
  override readonly name = 'AcmeError';
  /** A word of our own, or the last part of the problem's type (RFC 8555, 6.7). */
  readonly code: string;
  /** How long the server asks us to wait. */
  readonly waitMilliseconds: number;
  /** The host whose challenge has failed, or ''. */
  readonly host: string;

  constructor(code: string, message: string, { waitMilliseconds = 0, host = '' } = {}) {
    super(message);
    this.code = code;
    this.waitMilliseconds = Math.min(waitMilliseconds, maxWaitMilliseconds);
    this.host = host;
  }

  /** `free`: the server was not asked, or did not answer. `busy`: the same order can still succeed. */
  get kind(): 'free' | 'busy' | 'refused' {
    if (['unreachable', 'notServed'].includes(this.code)) return 'free';
    return ['busy', 'badNonce', 'orderNotReady'].includes(this.code) ? 'busy' : 'refused';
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
const maxBytes = 256 * 1024;

/** Posts `body`, if there is one. Rejects with `AcmeError` if no answer arrives, or the server is busy. */
export async function send(connection: Connection, url: string, body?: string): Promise<Answer> {
  const answer = await exchange(connection, url, body);
  if (isBusy(answer.status)) throw refusal(answer, answer.json);
  return answer;
}

function isBusy(status: number): boolean {
  return status === 408 || status === 429 || status >= 500;
}

async function exchange({ ca, signal }: Connection, url: string, body?: string): Promise<Answer> {
  try {
    if (!/^https:/i.test(url)) throw new Error('it names an address without TLS');
    const headers = { 'content-type': 'application/jose+json' };
    const response = await sendHttp(new URL(url), {
      headers,
      body,
      trust: { only: ca },
      signal,
      limitMilliseconds,
    });
    const text = (await readBody(response, maxBytes))?.toString();
    if (text === undefined) throw new Error('its answer is too long');
    return { status: response.statusCode ?? 0, headers: response.headers, text, json: parse(text) };
  } catch (error) {
    const why = messageOf(error) || stringAt(error, 'code');
    const advice = remedyOf(error, {
      authority: 'check the clock, and the setting acmeCa',
      otherwise: 'check the network, and the setting acmeServer',
    });
    throw new AcmeError('unreachable', `The ACME server cannot be reached (${why}): ${advice}.`);
  }
}

/** @param problem a problem document, which may be a part of the answer */
export function refusal({ status, headers }: Answer, problem: unknown, host = ''): AcmeError {
  const code = isBusy(status) ? 'busy' : (stringAt(problem, 'type').split(':').at(-1) ?? '');
  const detail = stringAt(problem, 'detail').slice(0, 400) || `HTTP status ${status}`;
  const waitMilliseconds = retryAfterMilliseconds(headers) ?? 0;
  return new AcmeError(code, `The ACME server refuses (${detail}). ${adviceFor(code)}`, {
    waitMilliseconds,
    host,
  });
}

function adviceFor(code: string): string {
  if (['connection', 'dns', 'unauthorized', 'incorrectResponse'].includes(code))
    return 'Each host name must lead from that server to port 80 of the ingress.';
  if (['rejectedIdentifier', 'caa'].includes(code))
    return 'Correct the host name, or add the annotation trivet/issuer=site.';
  if (['busy', 'rateLimited', 'serverInternal'].includes(code)) return 'The order is repeated later.';
  return 'Check the settings acmeServer and acmeEmail.';
}

function parse(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return null;
  }
}
