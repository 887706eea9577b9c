/**
 * Limits the time for requests, except for those that have no end, such as watches.
 * (k8s.io/apiserver/pkg/endpoints/filters/request_deadline.go, server/filters/timeout.go)
 */

import { clearTimeout, setTimeout } from '../../../base/host/time.ts';
import { parseDuration } from '../../api/schemas/protobuf/times.ts';
import { ApiError } from '../../api/status.ts';
import type { RequestInfo } from '../request/request-info.ts';
import type { HttpAnswer, HttpRequest } from './exchange.ts';

const maxMilliseconds = 60_000;
const endless: ReadonlySet<string> = new Set(['attach', 'exec', 'log', 'portforward', 'proxy']);

/**
 * Resolves with the answer.
 * @throws ApiError (400) if the query has an invalid timeout, or (504) if the answer comes too late
 */
export async function inTime(
  request: HttpRequest,
  info: RequestInfo,
  answering: () => Promise<HttpAnswer>,
): Promise<HttpAnswer> {
  if (isLong(info)) return await answering();
  const milliseconds = readTimeout(request.query.get('timeout') ?? timeoutOfList(request, info));
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<never>((_, reject) => {
    timer = setTimeout(() => reject(tooLate()), milliseconds);
  });
  try {
    return await Promise.race([answering(), late]);
  } finally {
    clearTimeout(timer);
  }
}

/** Returns the option `timeoutSeconds` of a list as a duration, or ''. */
function timeoutOfList({ query }: HttpRequest, { verb }: RequestInfo): string {
  const seconds = query.get('timeoutSeconds') ?? '';
  return (verb === 'list' || verb === 'deletecollection') && /^\d{1,9}$/.test(seconds) ? `${seconds}s` : '';
}

function isLong(info: RequestInfo): boolean {
  return info.kind === 'resource' && (info.verb === 'watch' || endless.has(info.subresource));
}

/**
 * Returns the milliseconds in the query parameter `timeout`. A timeout that is missing, not positive or above
 * `maxMilliseconds` becomes `maxMilliseconds`.
 * @throws ApiError (400) if the text is not a duration
 */
function readTimeout(text: string): number {
  if (text === '') return maxMilliseconds;
  const nanoseconds = parseDuration(text);
  if (nanoseconds === null) {
    const why = `time: ${fault(text)}duration ${JSON.stringify(text)}`;
    throw new ApiError('BadRequest', `invalid timeout specified in the request URL - ${why}`);
  }
  const milliseconds = Math.ceil(Number(nanoseconds) / 1e6);
  return milliseconds > 0 ? Math.min(milliseconds, maxMilliseconds) : maxMilliseconds;
}

/** The words that Go's `time.ParseDuration` puts between `time: ` and `duration` for this invalid text. */
function fault(text: string): string {
  const rest = text.replace(/^[+-]/, '').replace(/^((\d+(\.\d*)?|\.\d+)(ns|us|µs|μs|ms|s|m|h))*/, '');
  const [, number = '', unit = ''] = /^(\d*\.?\d*)([^\d.]*)/.exec(rest) ?? [];
  if (!/\d/.test(number)) return 'invalid ';
  return unit === '' ? 'missing unit in ' : `unknown unit ${JSON.stringify(unit)} in `;
}

function tooLate(): ApiError {
  return new ApiError('Timeout', 'Timeout: request did not complete within the allotted timeout', {});
}
