/**
 * Returns the identity and the permissions of the user who asks: SelfSubjectReview (`kubectl auth whoami`)
 * and SelfSubjectRulesReview (`kubectl auth can-i --list`). (pkg/registry/authentication/selfsubjectreview,
 * pkg/registry/authorization/selfsubjectrulesreview) Pure.
 */

import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { stringAt } from '../../api/objects/read-path.ts';
import { ApiError, joinErrors } from '../../api/status.ts';
import type { UserInfo } from '../../api/user.ts';
import { isNode } from '../authorization/node-authorizer.ts';
import { rulesFor } from '../authorization/rbac.ts';
import type { RbacReader } from '../authorization/rbac-index.ts';

/** @param now RFC 3339 with whole seconds */
export function reviewSelf(object: ApiObject, user: UserInfo, now: string): ApiObject {
  const metadata = { ...object.metadata, creationTimestamp: now };
  return { ...object, metadata, status: { userInfo: writeUser(user) } };
}

/** Converts a user to `authentication/v1.UserInfo`, without empty fields. */
export function writeUser({ name, uid, groups, extra }: UserInfo): Readonly<Record<string, unknown>> {
  return {
    ...(name === '' ? {} : { username: name }),
    ...(uid === '' ? {} : { uid }),
    ...(groups.length === 0 ? {} : { groups }),
    ...(Object.keys(extra).length === 0 ? {} : { extra }),
  };
}

/**
 * Lists what the user may do in `spec.namespace`. The returned object has an empty spec, as in
 * kube-apiserver.
 * @throws ApiError
 */
export function reviewRules(object: ApiObject, user: UserInfo, reader: RbacReader): ApiObject {
  const namespace = stringAt(object, 'spec', 'namespace');
  if (namespace === '') throw new ApiError('BadRequest', 'no namespace on request');
  const { rules, errors } = rulesFor(reader, user, namespace);
  const isIncomplete = isNode(user);
  const problems = isIncomplete
    ? ['node authorizer does not support user rule resolution', ...errors]
    : errors;
  const status = {
    resourceRules: rules
      .filter(({ resources }) => resources.length > 0)
      .map(({ verbs, apiGroups, resources, resourceNames }) => ({
        verbs,
        apiGroups,
        resources,
        ...(resourceNames.length === 0 ? {} : { resourceNames }),
      })),
    nonResourceRules: rules
      .filter(({ nonResourceURLs }) => nonResourceURLs.length > 0)
      .map(({ verbs, nonResourceURLs }) => ({ verbs, nonResourceURLs })),
    incomplete: isIncomplete,
    ...(problems.length === 0 ? {} : { evaluationError: joinErrors(problems) }),
  };
  const { kind, apiVersion, metadata } = object;
  return { kind, apiVersion, metadata, spec: {}, status };
}
