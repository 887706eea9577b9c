/**
 * Reads the options of `kubectl logs` from a request's query. (pkg/apis/core/validation: PodLogOptions)
 * Pure.
 */

import { ApiError } from '../../api/status.ts';
import { readFlag } from '../../apiserver/request/flags.ts';
import type { LogOptions } from '../logs/stream-log.ts';

/** @throws ApiError (400) that names the invalid option and the valid values */
export function readLogOptions(query: URLSearchParams, nowMilliseconds: number): LogOptions {
  const numberAt = (name: string, smallest: number): number | null => {
    const text = query.get(name);
    if (text === null || text === '') return null;
    const number = Number(text);
    if (Number.isInteger(number) && number >= smallest) return number;
    throw new ApiError('BadRequest', `${name}=${text}: must be a whole number of at least ${smallest}`);
  };
  const seconds = numberAt('sinceSeconds', 1);
  const time = query.get('sinceTime') ?? '';
  if (time !== '' && seconds !== null)
    throw new ApiError('BadRequest', 'at most one of sinceTime or sinceSeconds may be specified');
  if (time !== '' && Number.isNaN(Date.parse(time)))
    throw new ApiError('BadRequest', `sinceTime=${time}: must be a time such as 2026-01-01T00:00:00Z`);
  return {
    follow: readFlag(query, 'follow'),
    timestamps: readFlag(query, 'timestamps'),
    tailLines: numberAt('tailLines', 0),
    limitBytes: numberAt('limitBytes', 1),
    sinceMilliseconds:
      time !== '' ? Date.parse(time) : seconds === null ? null : nowMilliseconds - seconds * 1000,
  };
}
