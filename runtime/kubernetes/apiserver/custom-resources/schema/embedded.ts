/**
 * Checks the kind, apiVersion and metadata of Kubernetes objects that are embedded in a custom resource.
 * (k8s.io/apiextensions-apiserver/pkg/apiserver/schema/objectmeta) Pure.
 */
import { checkMetadata } from '../../../api/objects/metadata-rules.ts';
import { pathSegment } from '../../../api/objects/name-rules.ts';
import type { ObjectMetadata } from '../../../api/objects/object-bytes.ts';
import { isObject, type JsonObject, type JsonValue } from '../../../api/schemas/protobuf/json-value.ts';
import type { FieldError } from '../../../api/status.ts';
import { below, checkParts, invalidAt, requiredAt } from './faults.ts';
import { isResource, type Schema, somewhere } from './schema.ts';

/** @param object the custom resource; its own metadata is checked elsewhere */
export function checkEmbedded(object: JsonObject, schema: Schema): readonly FieldError[] {
  return somewhere(schema, isResource) ? checkParts(object, schema, '', checkValue) : [];
}

function checkValue(value: JsonValue, schema: Schema, path: string): readonly FieldError[] {
  const own = isResource(schema) && isObject(value) ? checkOne(value, path) : [];
  return [...own, ...checkParts(value, schema, path, checkValue)];
}

function checkOne(object: JsonObject, path: string): readonly FieldError[] {
  const ofType = (['apiVersion', 'kind'] as const).flatMap((name) => {
    const value = object[name];
    if (value === undefined || value === '') return [requiredAt(below(path, name), 'must not be empty')];
    return typeof value === 'string' ? [] : [invalidAt(below(path, name), value, 'must be a string')];
  });
  const { metadata } = object;
  if (metadata === undefined || metadata === null) return ofType;
  if (!isObject(metadata))
    return [...ofType, invalidAt(below(path, 'metadata'), metadata, 'must be an object')];
  // An embedded object needs no name, and may have any namespace, because its scope is unknown.
  const given = { name: 'any', ...metadata, namespace: undefined } as unknown as ObjectMetadata;
  const errors = checkMetadata(given, {
    isNamespaced: false,
    name: pathSegment,
    takesPlainFinalizers: true,
  });
  return [...ofType, ...errors.map((error) => ({ ...error, field: below(path, error.field) }))];
}
