/**
 * Presents one version of a CustomResourceDefinition to the handlers as a `ServedKind`. The handlers treat it
 * like a built-in kind, but its schema comes from the definition.
 */
import type { Store } from '../../../../datastore/store.ts';
import type { ApiObject } from '../../../api/objects/object-bytes.ts';
import type {
  CustomResourceColumnDefinition,
  CustomResourceDefinitionVersion,
  SelectableField,
} from '../../../api/schemas/generated/types/apiextensions-v1.ts';
import { stringifyJson } from '../../../api/schemas/json-text.ts';
import type { JsonObject } from '../../../api/schemas/protobuf/json-value.ts';
import type { ApiType, Registry } from '../../../api/schemas/registry.ts';
import { unknownFields } from '../../../api/schemas/unknown-fields.ts';
import { ApiError } from '../../../api/status.ts';
import type { FieldRules, FieldValue } from '../../fields/select-fields.ts';
import { plainFields, rulesWith } from '../../fields/select-fields.ts';
import { normalizeObject, type ServedKind } from '../../handlers/served-kind.ts';
import type { Resource } from '../../resources/resource.ts';
import { ObjectStore } from '../../storage/object-store.ts';
import { ageOf } from '../../tables/human-duration.ts';
import { age, type Cell, type Column, column, name, type Printer, printer } from '../../tables/printer.ts';
import { prune } from '../schema/prune.ts';
import type { Schema } from '../schema/schema.ts';
import { customScale } from './custom-scale.ts';
import { customStrategy } from './custom-strategy.ts';
import { firstAt, type JsonPath, readJsonPath } from './json-path.ts';
import { metadataType, shapeOfResource } from './managed-shape.ts';

/**
 * Converts objects to another version.
 * @throws ApiError if a webhook fails
 */
export type ConvertObjects = (
  objects: readonly ApiObject[],
  apiVersion: string,
) => readonly ApiObject[] | Promise<readonly ApiObject[]>;

export interface CustomKindOptions {
  readonly registry: Registry;
  readonly store: Store;
  readonly resource: Resource;
  readonly version: CustomResourceDefinitionVersion;
  readonly convert: ConvertObjects;
  /**
   * Aborted when the handlers must stop using this `ServedKind`: the definition has changed or was deleted,
   * or the server stops.
   */
  readonly ended: AbortSignal;
}

export function customKind({
  registry,
  store,
  resource,
  version,
  convert,
  ended,
}: CustomKindOptions): ServedKind {
  const { group, kind, storage } = resource;
  if (storage === null) throw new Error(`${resource.resource} is not stored`);
  // Old definitions can have a version without a schema. The objects of this version keep all fields. New
  // definitions must have a schema.
  const schema: Schema = version.schema?.openAPIV3Schema ?? { 'x-kubernetes-preserve-unknown-fields': true };
  const apiVersion = `${group}/${version.name}`;
  const strategy = customStrategy(schema, version);
  const whole = (object: ApiObject): ApiObject => {
    const known = pruned(object, schema);
    try {
      return strategy.setDefaults?.(known) ?? known;
    } catch (error) {
      // An object whose defaults have become too large must not break lists, and must stay deletable.
      if (error instanceof ApiError) return known;
      throw error;
    }
  };
  const conversion = {
    toServed: async (objects: readonly ApiObject[]) => (await convert(objects, apiVersion)).map(whole),
    toStored: async (object: ApiObject) => {
      const [stored] = await convert([object], `${group}/${storage.kind.version}`);
      return stored as ApiObject;
    },
  };
  const { scale } = version.subresources ?? {};
  return {
    resource,
    strategy,
    apiVersion,
    conversion,
    ended,
    type: null,
    objects: new ObjectStore({ store, prefix: storage.prefix, conversion }),
    managed: { shape: shapeOfResource(registry, schema), zero: { kind, apiVersion }, apiVersion },
    normalize: (object) => pruned(withMetadata(registry, object), schema),
    unknownFields: (object) => [
      ...unknownMetadata(registry, object),
      ...prune(object as JsonObject, schema).unknown,
    ],
    printer: columnsOf(version.additionalPrinterColumns ?? []),
    fieldRules: selectableRules(version.selectableFields ?? [], resource.namespaced),
    scale: scale === undefined || scale === null ? null : customScale(scale),
    notice: noticeOf(version, apiVersion, kind),
  };
}

function pruned(object: ApiObject, schema: Schema): ApiObject {
  return prune(object as JsonObject, schema).value as unknown as ApiObject;
}

const partial = { kind: 'PartialObjectMetadata', apiVersion: 'meta.k8s.io/v1' } as const;

/**
 * Normalizes the metadata like that of built-in kinds.
 * @throws ApiError (400) for values of wrong types
 */
function withMetadata(registry: Registry, object: ApiObject): ApiObject {
  const { kind, apiVersion, metadata: given, ...others } = object;
  const { metadata } = normalizeObject(registry, { ...partial, metadata: given });
  const { creationTimestamp, ...rest } = metadata;
  const known = (creationTimestamp ?? null) === null ? rest : metadata;
  return { kind, apiVersion, metadata: known, ...others };
}

function unknownMetadata(registry: Registry, object: unknown): readonly string[] {
  const type = registry.type(metadataType) as ApiType;
  const { metadata } = object as { readonly metadata?: unknown };
  return unknownFields(type, metadata).map((path) => `metadata.${path}`);
}

function noticeOf(
  { deprecated, deprecationWarning }: CustomResourceDefinitionVersion,
  apiVersion: string,
  kind: string,
): string | null {
  if (deprecated !== true) return null;
  return deprecationWarning ?? `${apiVersion} ${kind} is deprecated`;
}

/**
 * The fields for field selectors of a custom resource: name, namespace, and the selectable fields of the
 * definition.
 */
function selectableRules(fields: readonly SelectableField[], isNamespaced: boolean): FieldRules {
  const own = fields.flatMap(({ jsonPath }) => {
    const path = readJsonPath(jsonPath);
    if (path === null) return [];
    const value: FieldValue = (object) => textOf(firstAt(path, object));
    return [[jsonPath.replace(/^\./, ''), value] as const];
  });
  const metadata = plainFields('metadata.name', ...(isNamespaced ? ['metadata.namespace'] : []));
  return rulesWith({ ...metadata, ...Object.fromEntries(own) });
}

function textOf(value: unknown): string {
  return value === undefined || value === null || typeof value === 'object' ? '' : String(value);
}

/**
 * The printer columns of a CustomResourceDefinition.
 * (k8s.io/apiextensions-apiserver/pkg/registry/customresource/tableconvertor) A definition without columns
 * gets the age as its only column beside the name.
 */
function columnsOf(columns: readonly CustomResourceColumnDefinition[]): Printer {
  if (columns.length > 0) return printer([name, ...columns.map(columnOf)]);
  return printer([name, { ...age, definition: { ...age.definition, type: 'date' } }]);
}

function columnOf(definition: CustomResourceColumnDefinition): Column {
  const { type, format = '', description = '', priority = 0, jsonPath } = definition;
  const path: JsonPath = readJsonPath(jsonPath) ?? [];
  const words =
    description === '' ? `Custom resource definition column (in JSONPath format): ${jsonPath}` : description;
  const extras = { type: type as 'string', format, description: words, priority };
  return column(
    definition.name,
    (object, nowMilliseconds) => cellOf(type, firstAt(path, object), nowMilliseconds),
    extras,
  );
}

function cellOf(type: string, value: unknown, nowMilliseconds: number): Cell {
  if (value === undefined || value === null) return null;
  switch (type) {
    case 'string':
      return typeof value === 'object' ? stringifyJson(value) : String(value);
    case 'integer':
      return typeof value === 'number' || typeof value === 'bigint' ? Math.trunc(Number(value)) : null;
    case 'number':
      return typeof value === 'number' || typeof value === 'bigint' ? Number(value) : null;
    case 'boolean':
      return typeof value === 'boolean' ? value : null;
    case 'date':
      return typeof value === 'string' ? ageOf(value, nowMilliseconds) : null;
    default:
      return null;
  }
}
