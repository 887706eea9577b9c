/**
 * Reads the schemas of custom resources: OpenAPI v3 with Kubernetes' extensions. In a structural schema, the
 * types of all parts are defined outside `allOf`, `anyOf`, `oneOf` and `not`.
 * (k8s.io/apiextensions-apiserver/pkg/apiserver/schema/structural.go)
 */
import type { JSONSchemaProps } from '../../../api/schemas/generated/types/apiextensions-v1.ts';
import { isObject } from '../../../api/schemas/protobuf/json-value.ts';

/**
 * A schema as the Kubernetes API defines it. Read `items` and `additionalProperties` with the functions
 * below, because their values are not always schemas.
 */
export type Schema = JSONSchemaProps;

/** The schema of a list's items. Null if there is none, or if each item has a schema of its own. */
export function itemsOf(schema: Schema): Schema | null {
  return isObject(schema.items) ? (schema.items as Schema) : null;
}

/** The schema of a map's values. Null if there is none, or `additionalProperties` is a boolean. */
export function valuesOf(schema: Schema): Schema | null {
  return isObject(schema.additionalProperties) ? (schema.additionalProperties as Schema) : null;
}

/** The schema of the named property. */
export function propertyOf(schema: Schema, name: string): Schema | null {
  const { properties } = schema;
  return properties !== undefined && properties !== null && Object.hasOwn(properties, name)
    ? (properties[name] as Schema)
    : null;
}

/** Whether fields that the schema does not name are kept. */
export function keepsUnknown(schema: Schema): boolean {
  return schema['x-kubernetes-preserve-unknown-fields'] === true;
}

/** Whether the value is a whole Kubernetes object, with kind, apiVersion and metadata. */
export function isResource(schema: Schema): boolean {
  return schema['x-kubernetes-embedded-resource'] === true;
}

export function isIntOrString(schema: Schema): boolean {
  return schema['x-kubernetes-int-or-string'] === true;
}

/** `set`, `map` or `atomic`, which is the default. */
export function listTypeOf(schema: Schema): string {
  return schema['x-kubernetes-list-type'] ?? 'atomic';
}

export function listKeysOf(schema: Schema): readonly string[] {
  return schema['x-kubernetes-list-map-keys'] ?? [];
}

/** Every Kubernetes object has these properties, whatever its schema says. */
export const ownProperties: ReadonlySet<string> = new Set(['apiVersion', 'kind', 'metadata']);

/**
 * The direct subschemas: those of properties, list items and map values, and those in `allOf`, `anyOf`,
 * `oneOf` and `not`.
 */
export function schemasWithin(schema: Schema): readonly Schema[] {
  const { allOf, anyOf, oneOf, not, properties } = schema;
  const single = [not ?? null, itemsOf(schema), valuesOf(schema)].filter((one) => one !== null);
  return [
    ...single,
    ...[allOf, anyOf, oneOf].flatMap((all) => all ?? []),
    ...Object.values(properties ?? {}),
  ];
}

/** Whether `holds` is true for the schema or for any schema within it. */
export function somewhere(schema: Schema, holds: (schema: Schema) => boolean): boolean {
  return holds(schema) || schemasWithin(schema).some((within) => somewhere(within, holds));
}
