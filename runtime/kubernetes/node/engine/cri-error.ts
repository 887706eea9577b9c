/** The error of a call to containerd. */

/** gRPC's status codes, in order of their numbers. */
const codes = [
  'ok',
  'cancelled',
  /** Most errors of containerd have this code. Only their messages differ. */
  'unknown',
  'invalidArgument',
  'deadlineExceeded',
  'notFound',
  'alreadyExists',
  'permissionDenied',
  'resourceExhausted',
  'failedPrecondition',
  'aborted',
  'outOfRange',
  'unimplemented',
  'internal',
  /** containerd does not run, or the connection broke. containerd may have carried out the request. */
  'unavailable',
  'dataLoss',
  'unauthenticated',
] as const;

export type CriErrorCode = (typeof codes)[number];

export class CriError extends Error {
  override readonly name = 'CriError';
  readonly code: CriErrorCode;

  constructor(code: CriErrorCode, message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}

/** @param method the call's name, for example `RunPodSandbox` */
export function toCriError(method: string, error: unknown, server = 'containerd'): CriError {
  if (error instanceof CriError) return error;
  const { code, details, message } = error as { code?: unknown; details?: string; message: string };
  const name = typeof code === 'number' ? codes[code] : undefined;
  // If a call inside of containerd failed, the message also contains the code of that call. Remove it.
  const text = (details || message).replace(/rpc error: code = \w+ desc = /g, '');
  return new CriError(name ?? 'unknown', `${server}, ${method}: ${text}`, { cause: error });
}

/** Resolves with null if the call fails with this code. */
export async function unless<Result>(code: CriErrorCode, call: Promise<Result>): Promise<Result | null> {
  try {
    return await call;
  } catch (error) {
    if (error instanceof CriError && error.code === code) return null;
    throw error;
  }
}
