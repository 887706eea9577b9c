/**
 * The interface of middleware for requests from the network: flow control, audit and metrics. The middleware
 * runs after authentication.
 */
import type { UserInfo } from '../../api/user.ts';
import type { RequestInfo } from '../request/request-info.ts';
import type { HttpAnswer, HttpRequest } from './exchange.ts';

export interface Surrounded {
  readonly auditId: string;
  readonly request: HttpRequest;
  readonly info: RequestInfo;
  /** The authenticated user. */
  readonly asker: UserInfo;
  /** The impersonated user; the same as `asker` without impersonation. */
  readonly user: UserInfo;
  /** The handlers add annotations for the audit event here. */
  readonly annotations: Record<string, string>;
}

/**
 * Answers the request itself, or calls `run` to have it handled. `run` never rejects, because errors become
 * answers, too.
 */
export type Around = (
  asked: Surrounded,
  run: (request: HttpRequest) => Promise<HttpAnswer>,
) => Promise<HttpAnswer>;

/** Combines middleware. The first one is the outermost. */
export function nested(arounds: readonly Around[]): Around {
  const [first, ...others] = arounds;
  if (first === undefined) return (asked, run) => run(asked.request);
  const inner = nested(others);
  return (asked, run) =>
    first(asked, (request) => inner(request === asked.request ? asked : { ...asked, request }, run));
}
