/** Reads and writes files in an S3 bucket, or on a web server that accepts PUT. */

import { type IncomingHttpHeaders, STATUS_CODES } from 'node:http';
import * as z from 'zod';
import { type Clock, realClock } from '../../base/clock.ts';
import type { TlsSession } from '../../base/http/connect.ts';
import { send } from '../../base/http/send.ts';
import { basicLogin } from '../../base/http/url-parts.ts';
import { recogniseHost } from '../../config/buckets/providers.ts';
import { readBody } from '../downloads/client.ts';
import { connectionError, DownloadError, retryMillisecondsOf, showUrl } from '../downloads/download-error.ts';
import { type Credential, encodeQuery, signRequest } from './sign-request.ts';

export const locationSchema = z.object({
  address: z
    .string()
    .refine(
      (text) =>
        /^(s3:(?=.+\/\/.+\/.))?https?:\/\/[^\s/@?#]+(\/[\w~-][\w.~-]*)*\/?$/.test(text) &&
        URL.canParse(text.replace(/^s3:/, '')),
      'must be s3:https://HOST/BUCKET/PATH, or https://HOST/PATH for a server that accepts PUT, without a password',
    ),
  region: z
    .string()
    .regex(/^[\w-]{1,63}$/, 'must be a region such as eu-west-1')
    .default('us-east-1'),
  /** A further CA, in PEM. */
  ca: z
    .string()
    .max(16 * 1024)
    .default(''),
});
export type BucketLocation = z.infer<typeof locationSchema>;

export interface BucketRequest {
  readonly method: 'GET' | 'PUT' | 'DELETE';
  /** Relative to the address. Null stands for the S3 bucket itself. */
  readonly path: string | null;
  readonly query?: Readonly<Record<string, string>>;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Uint8Array;
  readonly maxBytes: number;
}

export interface BucketAnswer {
  readonly url: URL;
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  /** Null if it is longer than `maxBytes`. */
  readonly body: Buffer | null;
}

/** See `economy.ts`. */
export interface BucketEconomy {
  session(): TlsSession;
  tagOf(path: string): string | undefined;
  send(
    request: BucketRequest,
    send: (request: BucketRequest) => Promise<BucketAnswer>,
  ): Promise<BucketAnswer>;
}

/** This limit ends a request to a server that sends very slowly. */
const limitMilliseconds = 600_000;
/** The limit grows with a file's size, so that a link of 8 kB/s is enough. */
const minBytesPerMillisecond = 8;
/** A smaller difference from the server's `Date` is not corrected, because that header has only seconds. */
const toleranceMilliseconds = 5_000;
const maxErrorBytes = 16 * 1024;

/**
 * All methods reject with `DownloadError`. Redirects are not followed, because requests carry a credential.
 */
export class Bucket {
  readonly isS3: boolean;
  /** The S3 bucket's name. */
  readonly name: string;
  /** The folder in the S3 bucket, with a final slash; or ''. */
  readonly prefix: string;
  /** Only a site sets it. An operator's commands need many connections at once. */
  economy: BucketEconomy | null = null;
  readonly #url: URL;
  /** The path of the S3 bucket itself. */
  readonly #ownPath: string;
  readonly #location: BucketLocation;
  readonly #credential: Credential | null;
  readonly #clock: Clock;
  readonly #signal: AbortSignal | undefined;
  /** The server's time minus the monotonic time; null until the server has answered. */
  #epoch: number | null = null;

  constructor(
    location: BucketLocation,
    credential: Credential | null,
    { clock = realClock, signal }: { readonly clock?: Clock; readonly signal?: AbortSignal } = {},
  ) {
    this.isS3 = location.address.startsWith('s3:');
    this.#url = new URL(location.address.replace(/^s3:/, '').replace(/\/?$/, '/'));
    // A stored address can have the bucket in its host.
    const inHost = recogniseHost(this.#url.hostname)?.bucket;
    const [, name = '', ...folders] = `${inHost ? `/${inHost}` : ''}${this.#url.pathname}`.split('/');
    this.#ownPath = inHost ? '/' : `/${name}`;
    this.name = name;
    this.prefix = folders.join('/');
    this.#location = location;
    this.#credential = credential;
    this.#clock = clock;
    this.#signal = signal;
  }

  /** Whether `now` knows the server's time. */
  get hasAnswered(): boolean {
    return this.#epoch !== null;
  }

  /** The time on the server's clock, in milliseconds since 1970. Before its first answer: on our own. */
  now(): number {
    const own = this.#clock.wallNow();
    const ofServer = this.#epoch === null ? own : this.#epoch + this.#clock.now();
    return Math.round(Math.abs(ofServer - own) > toleranceMilliseconds ? ofServer : own);
  }

  /** Resolves with null if there is no such file. */
  async get(path: string, maxBytes: number): Promise<Buffer | null> {
    const answer = await this.send({ method: 'GET', path, maxBytes });
    return answer.status === 404 && codeOf(answer) !== 'NoSuchBucket' ? null : contentOf(answer);
  }

  async put(path: string, body: Uint8Array): Promise<void> {
    const headers = { 'content-type': 'application/octet-stream' };
    contentOf(await this.send({ method: 'PUT', path, headers, body, maxBytes: maxErrorBytes }));
  }

  /** Resolves with an answer of any status. S3 refuses a wrong time, so such a request is signed again. */
  send(request: BucketRequest): Promise<BucketAnswer> {
    return this.economy?.send(request, (one) => this.#sendWithTag(one)) ?? this.#sendWithTag(request);
  }

  /** Ceph, which several providers run, can refuse a PUT with the right ETag if that has quotes. */
  async #sendWithTag(request: BucketRequest): Promise<BucketAnswer> {
    const [answer, tag] = [await this.#sendInTime(request), request.headers?.['if-match']];
    if (answer.status !== 412 || !this.isS3 || !tag?.startsWith('"')) return answer;
    // Another server might ignore such a tag, so the file must be unchanged.
    const present = await this.#sendInTime({ method: 'GET', path: request.path, maxBytes: maxErrorBytes });
    if (present.headers.etag !== tag) return answer;
    return await this.#sendInTime({
      ...request,
      headers: { ...request.headers, 'if-match': tag.slice(1, -1) },
    });
  }

  async #sendInTime(request: BucketRequest): Promise<BucketAnswer> {
    const time = this.now();
    const answer = await this.#sendOnce(request);
    const wasSkewed = answer.status >= 400 && Math.abs(this.now() - time) > 60_000;
    return wasSkewed ? await this.#sendOnce(request) : answer;
  }

  async #sendOnce(request: BucketRequest): Promise<BucketAnswer> {
    const url = new URL(request.path ?? this.#ownPath, this.#url);
    url.search = encodeQuery(request.query ?? {});
    const response = await send(url, {
      method: request.method,
      headers: { 'cache-control': 'no-cache', ...this.#authorize(request, url) },
      body: request.body,
      trust: { also: this.#location.ca },
      signal: this.#signal,
      limitMilliseconds:
        limitMilliseconds + (request.body?.length ?? request.maxBytes) / minBytesPerMillisecond,
      // A proxy can take a whole upload at once, and is then silent while it passes it on.
      silenceMilliseconds:
        60_000 + 1_000 * Math.floor((request.body?.length ?? 0) / minBytesPerMillisecond / 1_000),
      session: this.economy?.session(),
      keepAlive: true,
    }).catch((error: unknown) => {
      throw connectionError(
        url,
        error,
        'the fleet ("bucket.ca" in fleet.json, from "trivet fleet create --ca")',
      );
    });
    const { statusCode: status = 0, headers } = response;
    const date = Date.parse(headers.date ?? '');
    if (date > 0) this.#epoch = date - this.#clock.now();
    const body = await readBody({ url, response }, status < 300 ? request.maxBytes : maxErrorBytes);
    return { url, status, headers, body };
  }

  #authorize({ method, headers = {}, body = Buffer.alloc(0) }: BucketRequest, url: URL) {
    const credential = this.#credential;
    if (credential === null) return headers;
    const { region } = this.#location;
    if (this.isS3) return signRequest({ method, url, headers, body, region, time: this.now() }, credential);
    return { ...headers, authorization: basicLogin(credential.id, credential.secret) };
  }
}

/** Returns the body of a successful answer. Otherwise throws `DownloadError`. */
export function contentOf(answer: BucketAnswer): Buffer {
  const { url, status, headers, body } = answer;
  if (status < 300 && body !== null) return body;
  if (status < 300) throw new DownloadError(`${showUrl(url)} is too large: check who writes to the bucket.`);
  const isDenied = status === 401 || status === 403;
  const advice = isDenied
    ? 'the credential and its rights'
    : status < 429
      ? 'the address and the region'
      : 'the server';
  throw new DownloadError(
    `${showUrl(url)} answers ${status} ${codeOf(answer) ?? STATUS_CODES[status]}: check ${advice}.${regionNote(answer)}`,
    retryMillisecondsOf(headers),
  );
}

function regionNote(answer: BucketAnswer): string {
  const region = wantedRegion(answer);
  return region === null ? '' : ` The server’s region is ${region}.`;
}

/** The region that a redirect or a refused signature names; null for other answers. */
export function wantedRegion({ status, headers, body }: BucketAnswer): string | null {
  if (status < 300 || status > 400) return null;
  const region = /<Region>([^<]*)</.exec(String(body))?.[1] ?? String(headers['x-amz-bucket-region'] ?? '');
  return /^[\w-]{1,63}$/.test(region) ? region : null;
}

/** The code in an error of S3, such as `AccessDenied`. */
export function codeOf({ body }: BucketAnswer): string | undefined {
  return /<Code>(\w{1,64})</.exec(body?.toString() ?? '')?.[1];
}
