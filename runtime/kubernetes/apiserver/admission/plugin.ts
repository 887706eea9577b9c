/**
 * The interface of an admission plugin, and helpers that all plugins share. (k8s.io/apiserver/pkg/admission)
 * Pure.
 */

import type { ApiObject } from '../../api/objects/object-bytes.ts';
import type { StatusCause, StatusReason } from '../../api/status.ts';
import { ApiError, forbidden, formatGroupResource } from '../../api/status.ts';
import type { UserInfo } from '../../api/user.ts';
import type { AdmissionRequest } from '../handlers/admission.ts';

export interface Asked extends AdmissionRequest {
  readonly user: UserInfo;
  /** Adds an annotation to the request's audit event. */
  readonly annotate: (key: string, value: string) => void;
}

export interface Plugin {
  /**
   * Returns the changed object. For a deletion, `object` is null and the returned value is ignored.
   * @throws ApiError
   */
  readonly mutate?: (asked: Asked) => Promise<ApiObject | null>;
  /** @throws ApiError */
  readonly validate?: (asked: Asked) => Promise<void>;
}

/** @param names such as `pods`, `deployments.apps` or `pods/status` */
export function isOf({ resource, subresource }: Asked, ...names: readonly string[]): boolean {
  const full = formatGroupResource(resource);
  return names.includes(subresource === '' ? full : `${full}/${subresource}`);
}

/**
 * Returns the object with the TypeScript type of its kind. The cast is safe, because the server has already
 * normalized the object.
 */
export function objectOf<T>({ object }: Asked): T {
  return object as unknown as T;
}

export function oldOf<T>({ old }: Asked): T {
  return old as unknown as T;
}

export function withSpec(object: ApiObject, spec: object): ApiObject {
  return { ...object, spec: { ...(object.spec as object), ...spec } };
}

/** The error for a refused request. If the object has no name yet, the message uses its `generateName`. */
export function refuse({ resource, name, object }: Asked, why: string): ApiError {
  const { name: own = '', generateName = '' } = (object?.metadata ?? {}) as Record<string, string>;
  return forbidden(resource, [name, own, generateName].find((text) => text !== '') ?? 'Unknown', why);
}

/** Like `refuse`, for errors that clients recognize by their cause. */
export function refuseWithCause(
  asked: Asked,
  why: string,
  cause: StatusCause,
  reason: StatusReason = 'Forbidden',
): ApiError {
  const { message, details } = refuse(asked, why);
  return new ApiError(reason, message, { ...details, causes: [cause] });
}
