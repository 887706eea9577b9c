/** Limits the wait for the API. Without a quorum, a request can hang for long before it fails. */

import type { Clock } from '../../base/clock.ts';
import { withTimeLimit } from '../../base/within.ts';
import { ApiError } from '../api/status.ts';

const limitMilliseconds = 5_000;

/** @throws ApiError that counts as an outage, if the answer is late */
export function withApiLimit<T>(clock: Clock, answer: Promise<T>): Promise<T> {
  const whyLate = () => new ApiError('ServiceUnavailable', 'the API did not answer in time');
  return withTimeLimit(clock, limitMilliseconds, answer, whyLate);
}
