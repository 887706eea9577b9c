/** Reads answers of the server: objects, documents and errors. */

import type { ApiObject } from '../api/objects/object-bytes.ts';
import { numberAt, objectAt, stringAt } from '../api/objects/read-path.ts';
import { parseJson } from '../api/schemas/json-text.ts';
import { ApiError, reasonCodes, type StatusDetails, type StatusReason } from '../api/status.ts';
import type { HttpAnswer } from '../apiserver/http/exchange.ts';

/** @throws ApiError if the answer is not JSON */
export function readAnswer(answer: HttpAnswer): unknown {
  try {
    return parseJson(textOf(answer));
  } catch (cause) {
    if (!(cause instanceof SyntaxError)) throw cause;
    throw new ApiError('InternalError', `the server's answer is not JSON: ${cause.message}`);
  }
}

export function objectOf(answer: HttpAnswer): ApiObject {
  return readAnswer(answer) as ApiObject;
}

export function errorOf(answer: HttpAnswer): ApiError {
  const text = textOf(answer);
  if (!text.startsWith('{')) return new ApiError(reasonOfCode(answer.code), text.trim());
  return errorOfStatus(readAnswer(answer));
}

/** @param status as `metav1.Status` */
export function errorOfStatus(status: unknown): ApiError {
  const code = numberAt(status, 'code');
  const given = stringAt(status, 'reason');
  const reason = Object.hasOwn(reasonCodes, given) ? (given as StatusReason) : reasonOfCode(code);
  const next = stringAt(status, 'metadata', 'continue');
  const metadata = next === '' ? {} : { continue: next };
  const details = objectAt(status, 'details') as StatusDetails;
  return new ApiError(reason, stringAt(status, 'message'), details, metadata);
}

/** Whether the server refused to create an object because its namespace is being deleted. */
export function isNamespaceTerminating(error: unknown): boolean {
  const causes = error instanceof ApiError ? (error.details?.causes ?? []) : [];
  return causes.some(({ reason }) => reason === 'NamespaceTerminating');
}

/** Whether the server refused a request for one of these reasons. */
export function hasReason(error: unknown, ...reasons: readonly StatusReason[]): boolean {
  return error instanceof ApiError && reasons.includes(error.reason);
}

/** For `catch`: a missing object gives null. */
export function nullIfMissing(error: unknown): null {
  if (hasReason(error, 'NotFound')) return null;
  throw error;
}

function textOf({ body }: HttpAnswer): string {
  if (typeof body === 'function') return '';
  return Buffer.concat([...body]).toString();
}

function reasonOfCode(code: number): StatusReason {
  const found = Object.entries(reasonCodes).find(([, of]) => of === code);
  return (found?.[0] ?? 'InternalError') as StatusReason;
}
