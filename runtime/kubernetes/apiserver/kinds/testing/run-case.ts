/**
 * The format of the cases in `cases/*.jsonl`, and the functions with which `cases.test.ts` runs them. The
 * cases describe what the API server does with objects of each kind.
 */

import { checkMetadata, checkMetadataUpdate } from '../../../api/objects/metadata-rules.ts';
import type { ApiObject } from '../../../api/objects/object-bytes.ts';
import type { FieldError } from '../../../api/status.ts';
import type { Strategy } from '../../handlers/served-kind.ts';
import { builtInGroupVersions, findResource } from '../../resources/built-in.ts';
import type { Resource } from '../../resources/resource.ts';
import { strategyOf } from '../strategies.ts';
import { normalize, patched } from './strategy-steps.ts';

/**
 * A line that defines the base object for the cases that follow. Each case applies a merge patch to the base
 * object. `of` is the plural name of the resource.
 */
export interface Subject {
  readonly of: string;
  readonly base: object;
}

/**
 * The test object is the base object after the merge patch in the field `with` is applied. The other fields
 * describe further writes and the expected results:
 * - `then`: a merge patch that updates the stored object.
 * - `status`: a new status for the stored object. `with` can contain the old status.
 * - `says`: the expected errors as `REASON FIELD`, sorted. Empty if the object is valid.
 * - `holds`: a part of the stored object. Null means that the field is absent.
 * - `warns`: the warnings for the client.
 */
export interface Case {
  readonly with: object;
  readonly then?: object;
  readonly status?: object;
  readonly says?: readonly string[];
  readonly holds?: object;
  readonly warns?: readonly string[];
}

interface Kind {
  readonly resource: Resource;
  readonly strategy: Strategy;
}

/** @throws Error if there is no such resource */
export function kindOf({ of, base }: Subject): Kind {
  const [first = '', second] = (base as ApiObject).apiVersion.split('/');
  const [group, version] = second === undefined ? ['', first] : [first, second];
  const resource = findResource(builtInGroupVersions(), { group, version, resource: of });
  if (resource === null) throw new Error(`there is no ${of}`);
  return { resource, strategy: strategyOf(resource) };
}

/** Returns the object as it would be stored, whether it is valid or not. */
export function storedObject({ resource, strategy }: Kind, object: object): ApiObject {
  const { status, metadata: given, ...others } = object as ApiObject;
  const place = resource.namespaced ? { namespace: 'd' } : {};
  const metadata = { uid: 'u', creationTimestamp: '2026-01-01T00:00:00Z', ...place, ...given };
  const keepsStatus = status !== undefined && (!strategy.hasStatus || strategy.takesFirstStatus === true);
  const sent = normalize({ ...others, metadata, ...(keepsStatus ? { status } : {}) });
  const filled = strategy.setDefaults === undefined ? sent : normalize(strategy.setDefaults(sent));
  return strategy.prepareCreate === undefined
    ? filled
    : normalize(strategy.prepareCreate(filled, normalize(object)));
}

/**
 * @param more further errors, which are added to those of `checkMetadata`
 * @returns `REASON FIELD`, sorted
 */
function reasonsOf(kind: Kind, object: ApiObject, more: readonly FieldError[]): readonly string[] {
  const { name, takesPlainFinalizers } = kind.strategy;
  const rules = { isNamespaced: kind.resource.namespaced, name, takesPlainFinalizers };
  return [...checkMetadata(object.metadata, rules), ...more]
    .map(({ reason, field }) => `${reason.replace('FieldValue', '')} ${field}`)
    .sort();
}

export function reasonsOfNew(kind: Kind, object: ApiObject): readonly string[] {
  const { check, checkCreate } = kind.strategy;
  return reasonsOf(kind, object, [...(check?.(object) ?? []), ...(checkCreate?.(object) ?? [])]);
}

export function reasonsOfUpdate(kind: Kind, object: object, patch: object): readonly string[] {
  const { setDefaults, prepareUpdate, check, checkUpdate } = kind.strategy;
  const old = withStatusOf(kind, object);
  const sent = normalize(patched(old, patch));
  const filled = setDefaults === undefined ? sent : normalize(setDefaults(sent));
  const next = prepareUpdate === undefined ? filled : normalize(prepareUpdate(filled, old));
  return reasonsOf(kind, next, [
    ...checkMetadataUpdate(next.metadata, old.metadata),
    ...(check?.(next) ?? []),
    ...(checkUpdate?.(next, old) ?? []),
  ]);
}

export function reasonsOfStatus(kind: Kind, object: object, status: object): readonly string[] {
  const { setDefaults, prepareStatusUpdate, checkStatusUpdate } = kind.strategy;
  const old = withStatusOf(kind, object);
  const sent = normalize({ ...old, status });
  const filled = setDefaults === undefined ? sent : normalize(setDefaults(sent));
  const next = prepareStatusUpdate === undefined ? filled : normalize(prepareStatusUpdate(filled, old));
  return reasonsOf(kind, next, checkStatusUpdate?.(next, old) ?? []);
}

/** Returns the stored object with the status from `object`, as if a status update had written it. */
function withStatusOf(kind: Kind, object: object): ApiObject {
  const { status } = object as { readonly status?: unknown };
  const made = storedObject(kind, object);
  return status === undefined ? made : normalize({ ...made, status });
}
