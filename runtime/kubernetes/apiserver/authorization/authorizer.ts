/**
 * The common interface of authorizers. An authorizer can allow a request, but cannot forbid it: a request is
 * forbidden if no authorizer allows it. Pure.
 */
import type { UserInfo } from '../../api/user.ts';
import { groups } from '../../api/user.ts';
import type { Attributes } from './attributes.ts';

export interface Decision {
  readonly isAllowed: boolean;
  /**
   * For an allowed request, the binding that allows it. For a refused request, details for the error message.
   * '' for none.
   */
  readonly reason: string;
}

export type Authorizer = (attributes: Attributes) => Decision;

/** Allows a request if one of the authorizers allows it. A refusal has the reasons of all authorizers. */
export function anyOf(authorizers: readonly Authorizer[]): Authorizer {
  return (attributes) => {
    const reasons: string[] = [];
    for (const authorizer of authorizers) {
      const decision = authorizer(attributes);
      if (decision.isAllowed) return decision;
      if (decision.reason !== '') reasons.push(decision.reason);
    }
    return { isAllowed: false, reason: reasons.join('\n') };
  };
}

/** Lets the group system:masters do anything, so that a cluster with broken rules can be repaired. */
export const allowMasters: Authorizer = ({ user }) => ({ isAllowed: isMaster(user), reason: '' });

export function isMaster({ groups: ofUser }: UserInfo): boolean {
  return ofUser.includes(groups.masters);
}
