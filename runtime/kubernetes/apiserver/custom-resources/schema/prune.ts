/**
 * Removes the fields of an object that its schema does not name.
 * (k8s.io/apiextensions-apiserver/pkg/apiserver/schema/pruning) Pure: returns the same object if nothing is
 * removed.
 */

import {
  isObject,
  type JsonValue,
  mapItems,
  mapProperties,
} from '../../../api/schemas/protobuf/json-value.ts';
import { below } from './faults.ts';
import {
  isResource,
  itemsOf,
  keepsUnknown,
  ownProperties,
  propertyOf,
  type Schema,
  valuesOf,
} from './schema.ts';

export interface Pruned {
  readonly value: JsonValue;
  /** The paths of removed fields, `maxListedPaths` at most: `spec.x`, `spec.list[0].y`. */
  readonly unknown: readonly string[];
}

/** The maximum number of paths in `Pruned.unknown`. Further fields are removed without being listed. */
const maxListedPaths = 100;

/** @param root the schema of a whole object: its kind, apiVersion and metadata are always kept */
export function prune(value: JsonValue, root: Schema): Pruned {
  const unknown: string[] = [];
  const pruned = pruneValue(value, { ...root, 'x-kubernetes-embedded-resource': true }, '', unknown);
  return { value: pruned, unknown };
}

/**
 * Prunes a default value. A default value is not a whole object, so its kind, apiVersion and metadata are
 * removed unless the schema names them.
 */
export function pruneDefault(value: JsonValue, schema: Schema): JsonValue {
  return pruneValue(value, schema, '', []);
}

/** @param schema null if there is no schema; all properties of objects are then removed */
function pruneValue(value: JsonValue, schema: Schema | null, path: string, unknown: string[]): JsonValue {
  if (schema !== null && keepsUnknown(schema)) return keepMost(value, schema, path, unknown);
  if (Array.isArray(value)) {
    const items = schema === null ? null : itemsOf(schema);
    return mapItems(value, (item, index) => pruneValue(item, items, `${path}[${index}]`, unknown));
  }
  if (!isObject(value)) return value;
  return mapProperties(value, (name, item) => {
    const at = below(path, name);
    if (schema !== null && isResource(schema) && ownProperties.has(name))
      return pruneOwn(name, item, at, unknown);
    const property = schema === null ? null : propertyOf(schema, name);
    if (property !== null) return pruneValue(item, property, at, unknown);
    if (schema !== null && allowsOthers(schema)) return pruneValue(item, valuesOf(schema), at, unknown);
    if (unknown.length < maxListedPaths) unknown.push(at);
    return undefined;
  });
}

/** Prunes the metadata of an embedded object. The handlers check the metadata of the root themselves. */
function pruneOwn(name: string, item: JsonValue, path: string, unknown: string[]): JsonValue {
  return name === 'metadata' && path !== name ? pruneValue(item, metadataSchema, path, unknown) : item;
}

function keptProperties(names: string): Record<string, Schema> {
  return Object.fromEntries(
    names.split(/\s+/).map((name) => [name, { 'x-kubernetes-preserve-unknown-fields': true }]),
  );
}

/** The fields of `metav1.ObjectMeta`. */
const metadataSchema: Schema = {
  properties: {
    ...keptProperties(`name generateName namespace selfLink uid resourceVersion generation creationTimestamp
      deletionTimestamp deletionGracePeriodSeconds labels annotations finalizers`),
    ownerReferences: {
      items: { properties: keptProperties('apiVersion kind name uid controller blockOwnerDeletion') },
    },
    managedFields: {
      items: {
        properties: keptProperties('manager operation apiVersion time fieldsType fieldsV1 subresource'),
      },
    },
  },
};

function allowsOthers({ additionalProperties }: Schema): boolean {
  return (
    additionalProperties !== undefined && additionalProperties !== null && additionalProperties !== false
  );
}

/**
 * For schemas that keep unknown fields: keeps all properties of `value`, but prunes the values of properties
 * that have a schema.
 */
function keepMost(value: JsonValue, schema: Schema, path: string, unknown: string[]): JsonValue {
  if (Array.isArray(value)) {
    const items = itemsOf(schema);
    if (items === null) return value;
    return mapItems(value, (item, index) => keepMost(item, items, `${path}[${index}]`, unknown));
  }
  if (!isObject(value)) return value;
  return mapProperties(value, (name, item) => {
    const at = below(path, name);
    if (isResource(schema) && ownProperties.has(name)) return pruneOwn(name, item, at, unknown);
    const known = propertyOf(schema, name) ?? valuesOf(schema);
    return known === null ? item : pruneValue(item, known, at, unknown);
  });
}
