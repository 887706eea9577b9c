/**
 * Answers reviews, such as a SubjectAccessReview. A client sends a review in a create request, and gets it
 * back with the answer in its status. Reviews are not stored.
 */

import type { ApiObject } from '../../api/objects/object-bytes.ts';
import type { UserInfo } from '../../api/user.ts';
import type { Authorizer } from '../authorization/authorizer.ts';
import type { RbacReader } from '../authorization/rbac-index.ts';
import { reviewAccess, reviewLocalAccess, reviewOwnAccess } from './access-review.ts';
import { reviewRules, reviewSelf } from './self-review.ts';
import { reviewToken, type TokenReviewer } from './token-review.ts';

export interface ReviewContext {
  readonly authorizer: Authorizer;
  readonly reader: RbacReader;
  readonly tokens: TokenReviewer;
  /** RFC 3339 in UTC with whole seconds. */
  readonly now: () => string;
}

export interface ReviewRequest {
  readonly resource: string;
  /** '' except for a LocalSubjectAccessReview. */
  readonly namespace: string;
  /** The user who sent the request, or the impersonated one. */
  readonly user: UserInfo;
  readonly object: ApiObject;
}

/**
 * Returns the review with its status; null if the resource is not a review.
 * @throws ApiError
 */
export async function answerReview(
  { authorizer, reader, tokens, now }: ReviewContext,
  { resource, namespace, user, object }: ReviewRequest,
): Promise<ApiObject | null> {
  switch (resource) {
    case 'tokenreviews':
      return await reviewToken(object, tokens);
    case 'selfsubjectreviews':
      return reviewSelf(object, user, now());
    case 'subjectaccessreviews':
      return reviewAccess(object, authorizer);
    case 'localsubjectaccessreviews':
      return reviewLocalAccess(object, namespace, authorizer);
    case 'selfsubjectaccessreviews':
      return reviewOwnAccess(object, user, authorizer);
    case 'selfsubjectrulesreviews':
      return reviewRules(object, user, reader);
    default:
      return null;
  }
}
