/** The resources of the group `authentication.k8s.io`: reviews that identify a user. They are not stored. */
import { groupVersion, review } from '../resource.ts';

export const authentication = groupVersion('authentication.k8s.io', 'v1', [
  review('selfsubjectreviews', 'SelfSubjectReview'),
  review('tokenreviews', 'TokenReview'),
]);
