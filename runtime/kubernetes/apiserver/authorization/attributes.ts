/**
 * The attributes of a request that authorization checks: the user, the verb and the target. Also the error
 * for a forbidden request. (k8s.io/apiserver/pkg/authorization/authorizer,
 * pkg/endpoints/handlers/responsewriters/errors.go) Pure.
 */

import type { FieldSelector } from '../../api/selectors/field-selector.ts';
import { ApiError } from '../../api/status.ts';
import type { UserInfo } from '../../api/user.ts';
import { type RequestInfo, readFields } from '../request/request-info.ts';

/**
 * Describes a request for a resource, or any other permission that is checked, such as the right to
 * `impersonate` a user.
 */
export interface ResourceAttributes {
  readonly kind: 'resource';
  readonly user: UserInfo;
  readonly verb: string;
  readonly group: string;
  readonly version: string;
  readonly resource: string;
  /** '' for the resource itself. */
  readonly subresource: string;
  /** '' for cluster-scoped objects and for all namespaces. */
  readonly namespace: string;
  /** '' if the request does not name a single object. */
  readonly name: string;
  /** The field selector of a list, watch or deletecollection request; empty for all objects. */
  readonly fields: FieldSelector;
}

export interface NonResourceAttributes {
  readonly kind: 'nonResource';
  readonly user: UserInfo;
  readonly verb: string;
  readonly path: string;
}

export type Attributes = ResourceAttributes | NonResourceAttributes;

export function attributesOf(user: UserInfo, info: RequestInfo, query: URLSearchParams): Attributes {
  if (info.kind === 'nonResource') return { kind: 'nonResource', user, verb: info.verb, path: info.path };
  const { verb, group, version, resource, subresource, namespace, name } = info;
  const isNarrowed = verb === 'list' || verb === 'watch' || verb === 'deletecollection';
  const fields = isNarrowed ? readFields(query.get('fieldSelector') ?? '') : [];
  return { kind: 'resource', user, verb, group, version, resource, subresource, namespace, name, fields };
}

/**
 * The error for a forbidden request.
 * @param reason additional details of the refusal, which follow the usual message; '' for none
 */
export function forbiddenRequest(attributes: Attributes, reason: string): ApiError {
  const sentence = sentenceOf(attributes).replace(/[&<>]/g, (character) => escapes[character] ?? character);
  const why = reason === '' ? sentence : `${sentence}: ${reason}`;
  if (attributes.kind === 'nonResource') return new ApiError('Forbidden', `forbidden: ${why}`, {});
  const { group, resource, name } = attributes;
  const qualified = group === '' ? resource : `${resource}.${group}`;
  const subject = name === '' ? qualified : `${qualified} ${JSON.stringify(name)}`;
  return new ApiError('Forbidden', `${subject} is forbidden: ${why}`, {
    ...(name === '' ? {} : { name }),
    ...(group === '' ? {} : { group }),
    kind: resource,
  });
}

/** Escapes HTML, because a browser may show the message. */
const escapes: Readonly<Record<string, string>> = { '&': '&amp;', '<': '&lt;', '>': '&gt;' };

function sentenceOf(attributes: Attributes): string {
  const quote = (text: string): string => JSON.stringify(text);
  const start = `User ${quote(attributes.user.name)} cannot ${attributes.verb}`;
  if (attributes.kind === 'nonResource') return `${start} path ${quote(attributes.path)}`;
  const { resource, subresource, group, namespace } = attributes;
  const what = subresource === '' ? resource : `${resource}/${subresource}`;
  const where = namespace === '' ? 'at the cluster scope' : `in the namespace ${quote(namespace)}`;
  return `${start} resource ${quote(what)} in API group ${quote(group)} ${where}`;
}
