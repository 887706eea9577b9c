/**
 * The errors of the API: `metav1.Status`, with the codes, reasons and messages of kube-apiserver, because
 * clients react to the reason and people search for the message. (k8s.io/apimachinery/pkg/api/errors)
 */

export interface StatusCause {
  /** For example `FieldValueInvalid`. */
  readonly reason?: string;
  readonly message?: string;
  /** The path of the field, for example `spec.replicas`. */
  readonly field?: string;
}

export interface StatusDetails {
  readonly name?: string;
  readonly group?: string;
  /** The plural name of the resource. If the object is invalid, the name of its kind instead. */
  readonly kind?: string;
  readonly uid?: string;
  readonly causes?: readonly StatusCause[];
  readonly retryAfterSeconds?: number;
}

/** The fields of metav1.ListMeta that an error can have. */
export interface ListMetadata {
  readonly continue?: string;
}

/** `metav1.Status`, as it is sent. */
export interface Status {
  readonly kind: 'Status';
  readonly apiVersion: 'v1';
  readonly metadata: ListMetadata;
  readonly status: 'Success' | 'Failure';
  readonly message?: string;
  readonly reason?: string;
  readonly details?: StatusDetails;
  readonly code?: number;
}

/** The HTTP code of each reason. If several have the same code, the usual one comes first. */
export const reasonCodes = {
  BadRequest: 400,
  Unauthorized: 401,
  Forbidden: 403,
  NotFound: 404,
  MethodNotAllowed: 405,
  NotAcceptable: 406,
  Conflict: 409,
  AlreadyExists: 409,
  Gone: 410,
  Expired: 410,
  RequestEntityTooLarge: 413,
  UnsupportedMediaType: 415,
  Invalid: 422,
  TooManyRequests: 429,
  InternalError: 500,
  ServiceUnavailable: 503,
  Timeout: 504,
} as const;

export type StatusReason = keyof typeof reasonCodes;

/** An error that is sent as a `Status`. */
export class ApiError extends Error {
  override readonly name = 'ApiError';
  readonly reason: StatusReason;
  readonly details: StatusDetails | undefined;
  readonly metadata: ListMetadata;

  constructor(reason: StatusReason, message: string, details?: StatusDetails, metadata: ListMetadata = {}) {
    super(message);
    this.reason = reason;
    this.details = details;
    this.metadata = metadata;
  }

  get code(): number {
    return reasonCodes[this.reason];
  }

  toStatus(): Status {
    return {
      kind: 'Status',
      apiVersion: 'v1',
      metadata: this.metadata,
      status: 'Failure',
      message: this.message,
      reason: this.reason,
      ...(this.details === undefined ? {} : { details: this.details }),
      code: this.code,
    };
  }
}

/** A resource with its group; '' for the core group. */
export interface GroupResource {
  readonly group: string;
  readonly resource: string;
}

/** For example `deployments.apps` or `pods`. */
export function formatGroupResource({ group, resource }: GroupResource): string {
  return group === '' ? resource : `${resource}.${group}`;
}

export function notFound(of: GroupResource, name: string): ApiError {
  return new ApiError('NotFound', `${formatGroupResource(of)} "${name}" not found`, detailsOf(of, name));
}

export function alreadyExists(of: GroupResource, name: string): ApiError {
  return new ApiError(
    'AlreadyExists',
    `${formatGroupResource(of)} "${name}" already exists`,
    detailsOf(of, name),
  );
}

export function conflict(of: GroupResource, name: string, why: string): ApiError {
  return new ApiError(
    'Conflict',
    `Operation cannot be fulfilled on ${formatGroupResource(of)} "${name}": ${why}`,
    detailsOf(of, name),
  );
}

/** The conflict after which clients retry: the object has changed since they read it. */
export function outdated(of: GroupResource, name: string): ApiError {
  return conflict(
    of,
    name,
    'the object has been modified; please apply your changes to the latest version and try again',
  );
}

export function forbidden(of: GroupResource, name: string, why: string): ApiError {
  const subject = of.resource === '' ? 'forbidden' : `${formatGroupResource(of)} "${name}" is forbidden`;
  return new ApiError('Forbidden', `${subject}: ${why}`, detailsOf(of, name));
}

/** An error in one field. */
export interface FieldError {
  readonly reason:
    | 'FieldValueInvalid'
    | 'FieldValueNotFound'
    | 'FieldValueRequired'
    | 'FieldValueNotSupported'
    | 'FieldValueDuplicate'
    | 'FieldValueForbidden'
    | 'FieldValueTooLong'
    | 'FieldValueTooMany';
  readonly field: string;
  /**
   * The text after the name of the field, for example `Invalid value: -1: must be greater than or equal to
   * 0`.
   */
  readonly message: string;
}

/**
 * At most this many errors are listed. The others are only counted, because listing them would not help the
 * client, and would make the answer long.
 */
const maxErrors = 100;
const maxErrorCharacters = 2 ** 20;

/**
 * @param kind the kind of the object, with its group
 * @param errors at least one
 */
export function invalid(
  kind: { readonly group: string; readonly kind: string },
  name: string,
  errors: readonly FieldError[],
): ApiError {
  let characters = 0;
  const shown = errors.slice(0, maxErrors).filter(({ field, message }, index) => {
    characters += field.length + message.length;
    return index === 0 || characters <= maxErrorCharacters;
  });
  const left = errors.length - shown.length;
  const sentences = shown.map(({ field, message }) => `${field}: ${message}`);
  if (left > 0) sentences.push(`and ${left} more errors`);
  const all = sentences.length === 1 ? sentences[0] : `[${sentences.join(', ')}]`;
  const subject = kind.group === '' ? kind.kind : `${kind.kind}.${kind.group}`;
  return new ApiError('Invalid', `${subject} "${name}" is invalid: ${all}`, {
    ...(name === '' ? {} : { name }),
    ...(kind.group === '' ? {} : { group: kind.group }),
    kind: kind.kind,
    causes: shown.map(({ reason, field, message }) => ({ reason, message, field })),
  });
}

function detailsOf({ group, resource }: GroupResource, name: string): StatusDetails {
  return {
    ...(name === '' ? {} : { name }),
    ...(group === '' ? {} : { group }),
    ...(resource === '' ? {} : { kind: resource }),
  };
}

/** Joins errors in the format of Go's aggregate errors: a single one as it is, several in brackets. */
export function joinErrors(errors: readonly string[]): string {
  const [first = '', ...others] = [...new Set(errors)];
  return others.length === 0 ? first : `[${[first, ...others].join(', ')}]`;
}
