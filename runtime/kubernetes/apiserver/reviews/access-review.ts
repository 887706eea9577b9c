/**
 * Answers whether a user has a permission: SubjectAccessReview, LocalSubjectAccessReview and
 * SelfSubjectAccessReview, which `kubectl auth can-i` uses. (pkg/registry/authorization) Pure.
 */
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { isSet, listAt, objectAt, type Reader, stringAt, stringsAt } from '../../api/objects/read-path.ts';
import type { FieldSelector } from '../../api/selectors/field-selector.ts';
import { ApiError, type FieldError, invalid } from '../../api/status.ts';
import type { UserInfo } from '../../api/user.ts';
import type { Attributes } from '../authorization/attributes.ts';
import type { Authorizer } from '../authorization/authorizer.ts';
import { readFields } from '../request/request-info.ts';

const group = 'authorization.k8s.io';

/** @throws ApiError */
export function reviewAccess(object: ApiObject, authorizer: Authorizer): ApiObject {
  check(object, [...checkAttributes(object), ...checkSubject(object), ...checkMetadata(object, [])]);
  return answered(object, authorizer, subjectOf(object));
}

/**
 * @param namespace the namespace of the request
 * @throws ApiError
 */
export function reviewLocalAccess(object: ApiObject, namespace: string, authorizer: Authorizer): ApiObject {
  check(object, [
    ...checkAttributes(object),
    ...checkSubject(object),
    ...checkMetadata(object, ['namespace']),
    ...checkLocal(object),
  ]);
  if (namespace !== (object.metadata.namespace ?? '')) {
    const why = `spec.resourceAttributes.namespace must match namespace: ${namespace}`;
    throw new ApiError('BadRequest', why);
  }
  return answered(object, authorizer, subjectOf(object));
}

/** @throws ApiError */
export function reviewOwnAccess(object: ApiObject, user: UserInfo, authorizer: Authorizer): ApiObject {
  check(object, [...checkAttributes(object), ...checkMetadata(object, [])]);
  return answered(object, authorizer, user);
}

function answered(object: ApiObject, authorizer: Authorizer, user: UserInfo): ApiObject {
  const { isAllowed, reason } = authorizer(attributesOf(object, user));
  return { ...object, status: { allowed: isAllowed, ...(reason === '' ? {} : { reason }) } };
}

function attributesOf(object: ApiObject, user: UserInfo): Attributes {
  if (!isSet(object, 'spec', 'resourceAttributes')) {
    const read = (field: string): string => stringAt(object, 'spec', 'nonResourceAttributes', field);
    return { kind: 'nonResource', user, verb: read('verb'), path: read('path') };
  }
  const asked = objectAt(object, 'spec', 'resourceAttributes');
  const read = (field: string): string => stringAt(asked, field);
  return {
    kind: 'resource',
    user,
    verb: read('verb'),
    group: read('group'),
    version: read('version'),
    resource: read('resource'),
    subresource: read('subresource'),
    namespace: read('namespace'),
    name: read('name'),
    fields: narrowedFields(asked),
  };
}

function subjectOf(object: ApiObject): UserInfo {
  const extra = Object.keys(objectAt(object, 'spec', 'extra')).map(
    (key) => [key, stringsAt(object, 'spec', 'extra', key)] as const,
  );
  return {
    name: stringAt(object, 'spec', 'user'),
    uid: stringAt(object, 'spec', 'uid'),
    groups: stringsAt(object, 'spec', 'groups'),
    extra: Object.fromEntries(extra),
  };
}

function check(object: ApiObject, errors: readonly FieldError[]): void {
  if (errors.length > 0) throw invalid({ group, kind: object.kind }, '', errors);
}

function checkAttributes(object: ApiObject): readonly FieldError[] {
  const asked = objectAt(object, 'spec', 'resourceAttributes');
  const isResource = isSet(object, 'spec', 'resourceAttributes');
  const isPath = isSet(object, 'spec', 'nonResourceAttributes');
  if (isResource && isPath) {
    const why = 'cannot be specified in combination with resourceAttributes';
    return [wrong('spec.nonResourceAttributes', objectAt(object, 'spec', 'nonResourceAttributes'), why)];
  }
  if (isResource) return checkSelectors(asked, 'spec.resourceAttributes');
  const why = 'exactly one of nonResourceAttributes or resourceAttributes must be specified';
  return isPath ? [] : [wrong('spec.resourceAttributes', null, why)];
}

function checkSubject(object: ApiObject): readonly FieldError[] {
  const isNamed = stringAt(object, 'spec', 'user') !== '' || stringsAt(object, 'spec', 'groups').length > 0;
  return isNamed ? [] : [wrong('spec.user', '', 'at least one of user or group must be specified')];
}

/** A review is not stored, so its metadata may have only the `allowed` fields. `managedFields` is ignored. */
function checkMetadata(object: ApiObject, allowed: readonly string[]): readonly FieldError[] {
  const { managedFields, ...metadata } = object.metadata;
  const others = Object.entries(metadata).filter(
    ([field, value]) => value !== null && value !== '' && !allowed.includes(field),
  );
  const why = allowed.length === 0 ? 'must be empty' : 'must be empty except for namespace';
  return others.length === 0 ? [] : [wrong('metadata', Object.fromEntries(others), why)];
}

function checkLocal(object: ApiObject): readonly FieldError[] {
  if (isSet(object, 'spec', 'nonResourceAttributes')) {
    return [wrong('spec.nonResourceAttributes', null, 'disallowed on this kind of request')];
  }
  const namespace = stringAt(object, 'spec', 'resourceAttributes', 'namespace');
  if (namespace === (object.metadata.namespace ?? '')) return [];
  return [wrong('spec.resourceAttributes.namespace', namespace, 'must match metadata.namespace')];
}

function wrong(field: string, value: unknown, why: string): FieldError {
  return { reason: 'FieldValueInvalid', field, message: `Invalid value: ${JSON.stringify(value)}: ${why}` };
}

/**
 * The field and label selectors that limit an access review to some of the objects.
 * (pkg/registry/authorization/util/helpers.go) Reads the field selector of a review. Invalid and unsupported
 * requirements are ignored. Ignoring them never grants too much, because the review then asks about more
 * objects.
 */
function narrowedFields(asked: Reader): FieldSelector {
  const raw = stringAt(asked, 'fieldSelector', 'rawSelector');
  if (raw !== '') return readFields(raw);
  return listAt(asked, 'fieldSelector', 'requirements').flatMap((requirement) => {
    const [value, ...others] = stringsAt(requirement, 'values');
    const operator = stringAt(requirement, 'operator');
    if (value === undefined || others.length > 0 || (operator !== 'In' && operator !== 'NotIn')) return [];
    return [{ field: stringAt(requirement, 'key'), equal: operator === 'In', value }];
  });
}

/** @param path the path of the attributes in the review, for error messages */
function checkSelectors(asked: Reader, path: string): readonly FieldError[] {
  return ['fieldSelector', 'labelSelector'].flatMap((field): readonly FieldError[] => {
    if (!isSet(asked, field)) return [];
    const raw = stringAt(asked, field, 'rawSelector');
    const hasRequirements = listAt(asked, field, 'requirements').length > 0;
    if (raw !== '' && hasRequirements) {
      const message = `Invalid value: ${JSON.stringify(raw)}: may not specified at the same time as requirements`;
      return [{ reason: 'FieldValueInvalid', field: `${path}.${field}.rawSelector`, message }];
    }
    if (raw !== '' || hasRequirements) return [];
    const message = `Required value: when ${path}.${field} is specified, requirements or rawSelector is required`;
    return [{ reason: 'FieldValueRequired', field: `${path}.${field}.requirements`, message }];
  });
}
