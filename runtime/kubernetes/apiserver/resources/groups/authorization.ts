/** The resources of the group `authorization.k8s.io`: reviews of permissions. They are not stored. */
import { groupVersion, review } from '../resource.ts';

export const authorization = groupVersion('authorization.k8s.io', 'v1', [
  review('localsubjectaccessreviews', 'LocalSubjectAccessReview', { clusterScoped: false }),
  review('selfsubjectaccessreviews', 'SelfSubjectAccessReview'),
  review('selfsubjectrulesreviews', 'SelfSubjectRulesReview'),
  review('subjectaccessreviews', 'SubjectAccessReview'),
]);
