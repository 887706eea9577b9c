/** Finds out who has sent a request, and whom they impersonate. */
import { ApiError } from '../../api/status.ts';
import type { UserInfo } from '../../api/user.ts';
import type { Identity } from '../authentication/authenticate.ts';
import { readHeaders } from '../authentication/headers.ts';
import { attributesOf } from '../authorization/attributes.ts';
import type { Authorizer } from '../authorization/authorizer.ts';
import { impersonate } from '../authorization/impersonation.ts';
import type { RequestInfo } from '../request/request-info.ts';
import type { Surrounded } from './around.ts';
import type { HttpRequest } from './exchange.ts';

export interface CallerChecks {
  readonly authenticate: (request: HttpRequest) => Promise<Identity>;
  /** Resolves when this node has read the RBAC rules. */
  readonly authorizer: () => Promise<Authorizer>;
}

export interface Caller extends Pick<Surrounded, 'asker' | 'user'> {
  /** With a refusal (401, 403), the users serve only for the audit log. */
  readonly refusal: ApiError | null;
}

const nobody: UserInfo = { name: '', uid: '', groups: [], extra: {} };

export async function identifyCaller(
  checks: CallerChecks,
  request: HttpRequest,
  info: RequestInfo,
): Promise<Caller> {
  const identity = await checks.authenticate(request);
  if (identity.kind === 'refused')
    return { asker: nobody, user: nobody, refusal: new ApiError('Unauthorized', 'Unauthorized') };
  const { user } = identity;
  const plain = { asker: user, user, refusal: null };
  if (!Object.keys(request.headers).some((name) => name.startsWith('impersonate-'))) return plain;
  const wanted = attributesOf(user, info, request.query);
  const outcome = impersonate(user, readHeaders(request.rawHeaders), await checks.authorizer(), wanted);
  if (outcome.kind === 'refused') return { ...plain, refusal: outcome.error };
  return outcome.kind === 'user' ? { ...plain, user: outcome.user } : plain;
}
