/** Counts authentication attempts and authorization decisions. (k8s.io/apiserver/pkg/endpoints/filters) */

import { oncePerObject } from '../../../base/once-per-object.ts';
import type { Authorizer } from '../authorization/authorizer.ts';
import type { Access } from '../http/api-server.ts';
import { type Metric, openCounter } from './metric-types.ts';

/** Wraps `access` so that its decisions are counted. */
export function measureAccess(access: Access): {
  readonly access: Access;
  readonly metrics: readonly Metric[];
} {
  const attempts = openCounter({
    name: 'authentication_attempts',
    help: 'Authentication attempts by result.',
    labels: ['result'],
  });
  const decisions = openCounter({
    name: 'authorization_attempts_total',
    help: 'Authorization decisions by result.',
    labels: ['result'],
  });
  const [success, failure, error] = ['success', 'failure', 'error'].map((result) => attempts.of(result));
  const [allowed, denied] = ['allowed', 'denied'].map((result) => decisions.of(result));
  const counted = oncePerObject(
    (decide: Authorizer): Authorizer =>
      (attributes) => {
        const decision = decide(attributes);
        (decision.isAllowed ? allowed : denied)?.add();
        return decision;
      },
  );
  return {
    access: {
      ...access,
      authenticate: async (request) => {
        try {
          const identity = await access.authenticate(request);
          (identity.kind === 'refused' ? failure : success)?.add();
          return identity;
        } catch (fault) {
          error?.add();
          throw fault;
        }
      },
      authorizer: async () => counted(await access.authorizer()),
    },
    metrics: [attempts, decisions],
  };
}
