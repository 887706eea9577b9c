/**
 * Repairs the default flow schemas and priority levels. Mandatory ones always get their default spec.
 * Suggested ones get it too, unless their annotation `autoUpdate` is `false`. If a suggested object lacks the
 * annotation, the server adds it. The added annotation is `false` if somebody has changed the spec, and
 * `true` otherwise. (pkg/registry/flowcontrol/ensurer) Pure.
 */
import type { ApiObject, ObjectLike } from '../../api/objects/object-bytes.ts';
import type { PriorityLevelConfiguration } from '../../api/schemas/generated/types/api-flowcontrol-v1.ts';
import {
  mandatoryFlowSchemas,
  mandatoryPriorityLevels,
  suggestedFlowSchemas,
  suggestedPriorityLevels,
} from '../../apiserver/kinds/flowcontrol/default-objects.ts';
import { type ResourceName, resources } from '../../client/object-ref.ts';

export interface DefaultObject {
  readonly of: ResourceName;
  readonly object: ApiObject;
  readonly isMandatory: boolean;
}

/** Priority levels come first, because flow schemas refer to them. */
export const flowControlDefaults: readonly DefaultObject[] = [
  ...defaultsOf(resources.priorityLevels, mandatoryPriorityLevels, true),
  ...defaultsOf(resources.priorityLevels, suggestedPriorityLevels, false),
  ...defaultsOf(resources.flowSchemas, mandatoryFlowSchemas, true),
  ...defaultsOf(resources.flowSchemas, suggestedFlowSchemas, false),
];

const autoUpdate = 'apf.kubernetes.io/autoupdate-spec';

/** @returns the object to store in place of `existing`; null if nothing has to change */
export function repairedDefault(
  { object, isMandatory }: DefaultObject,
  existing: ApiObject,
): ApiObject | null {
  const updates = isMandatory || isKeptUpToDate(existing);
  const annotations = { ...existing.metadata.annotations, [autoUpdate]: String(updates) };
  const isAnnotated = (existing.metadata.annotations?.[autoUpdate] ?? '') === String(updates);
  const wanted = withUsersFields(object, existing);
  const isSame = !updates || hasFieldsOf(existing.spec, wanted);
  if (isSame && isAnnotated) return null;
  const spec = isSame ? existing.spec : wanted;
  return { ...existing, metadata: { ...existing.metadata, annotations }, spec };
}

/**
 * Returns the default spec of an object. The priority level `exempt` keeps its current `spec.exempt`, because
 * users may change that field.
 */
function withUsersFields(
  { kind, metadata, spec }: ApiObject,
  existing: ObjectLike<PriorityLevelConfiguration>,
): unknown {
  if (kind !== 'PriorityLevelConfiguration' || metadata.name !== 'exempt') return spec;
  const { exempt } = existing.spec ?? {};
  return exempt === undefined ? spec : { ...(spec as object), exempt };
}

/**
 * Whether the server keeps the spec of the object up to date, according to the object's annotation. An object
 * without the annotation is kept up to date as long as nobody has changed the spec.
 */
function isKeptUpToDate({ metadata }: ApiObject): boolean {
  const word = metadata.annotations?.[autoUpdate] ?? '';
  if (word === 'true' || word === 'false') return word === 'true';
  return Number(metadata.generation ?? 0) === 1;
}

/** Whether `existing` has all fields of `wanted`. Additional fields, such as defaults, are ignored. */
function hasFieldsOf(existing: unknown, wanted: unknown): boolean {
  if (Array.isArray(wanted)) {
    const list = Array.isArray(existing) ? existing : [];
    return list.length === wanted.length && wanted.every((item, index) => hasFieldsOf(list[index], item));
  }
  if (typeof wanted !== 'object' || wanted === null) return existing === wanted;
  return Object.entries(wanted).every(([name, value]) => {
    const found = (existing as Readonly<Record<string, unknown>> | undefined)?.[name];
    // The server leaves out fields whose value is 0, false or ''.
    return (
      hasFieldsOf(found, value) || (found === undefined && (value === 0 || value === false || value === ''))
    );
  });
}

function defaultsOf(
  of: ResourceName,
  objects: readonly object[],
  isMandatory: boolean,
): readonly DefaultObject[] {
  return objects.map((object) => ({ of, object: object as ApiObject, isMandatory }));
}
