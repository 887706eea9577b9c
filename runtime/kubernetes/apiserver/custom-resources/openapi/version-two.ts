/**
 * Adds custom resources to the OpenAPI v2 document, converted from their v3 documents.
 * (k8s.io/apiextensions-apiserver/pkg/controller/openapi/v2) Pure.
 */
import { isObject, type JsonObject, type JsonValue } from '../../../api/schemas/protobuf/json-value.ts';

/**
 * @param plain the document of the built-in resources
 * @param custom the v3 documents of the custom resources
 */
export function withCustomResources(plain: JsonObject, custom: readonly JsonObject[]): JsonObject {
  const definitions = { ...(plain.definitions as JsonObject) };
  const paths = { ...(plain.paths as JsonObject) };
  for (const document of custom) {
    const { schemas = {} } = (document.components ?? {}) as { readonly schemas?: JsonObject };
    for (const [name, schema] of entriesOf(schemas)) definitions[name] ??= kindToVersionTwo(schema);
    for (const [path, item] of entriesOf((document.paths ?? {}) as JsonObject))
      paths[path] = pathToVersionTwo(item);
  }
  return { ...plain, definitions, paths };
}

/** Keywords that kube-apiserver leaves out when it converts a schema to v2. */
const unknownWords: ReadonlySet<string> = new Set(['oneOf', 'anyOf', 'allOf', 'not', 'nullable']);
const keepsUnknown = 'x-kubernetes-preserve-unknown-fields';
const kindsWord = 'x-kubernetes-group-version-kind';

/**
 * Leaves out the properties of a kind that keeps unknown fields. If the properties were listed, kubectl would
 * refuse every field that the schema does not name.
 */
function kindToVersionTwo(schema: JsonValue): JsonValue {
  if (!isObject(schema) || schema[keepsUnknown] !== true) return toVersionTwo(schema);
  return { type: 'object', [kindsWord]: schema[kindsWord] as JsonValue };
}

/**
 * Leaves out the properties and items of a schema that is nullable or keeps unknown fields. If they were
 * listed, kubectl would refuse valid values. A nullable schema also loses its type.
 */
function withoutParts(schema: JsonObject): JsonObject {
  const { properties: _, items: __, type, ...rest } = schema;
  if (schema.nullable === true) return rest;
  if (schema[keepsUnknown] !== true) return schema;
  const typed = type === undefined ? rest : { ...rest, type };
  if (schema['x-kubernetes-embedded-resource'] !== true) return typed;
  // The properties `kind` and `apiVersion` of an embedded object are left out like all others, so they must
  // not be required either.
  const { required, ...free } = typed;
  const others = (required as readonly string[]).filter((name) => name !== 'kind' && name !== 'apiVersion');
  return others.length === 0 ? free : { ...free, required: others };
}

/** In v3, a reference that has other keywords beside it is written as an `allOf` with one item. */
function referenceIn({ allOf }: JsonObject): JsonObject {
  const [only] = Array.isArray(allOf) && allOf.length === 1 ? allOf : [];
  return isObject(only) && typeof only.$ref === 'string' ? { $ref: only.$ref } : {};
}

function toVersionTwo(schema: JsonValue): JsonValue {
  if (Array.isArray(schema)) return schema.map(toVersionTwo);
  if (!isObject(schema)) return schema;
  return Object.fromEntries(
    entriesOf({ ...withoutParts(schema), ...referenceIn(schema) })
      .filter(([word]) => !unknownWords.has(word))
      .map(([word, value]) => [
        word,
        word === '$ref' ? refToVersionTwo(value) : wordToVersionTwo(word, value),
      ]),
  );
}

/**
 * The keys of `properties` are names, not keywords. Defaults, enums and examples are values, and stay as they
 * are.
 */
function wordToVersionTwo(word: string, value: JsonValue): JsonValue {
  if (word === 'default' || word === 'enum' || word === 'example') return value;
  if (word !== 'properties' || !isObject(value)) return toVersionTwo(value);
  return Object.fromEntries(entriesOf(value).map(([name, schema]) => [name, toVersionTwo(schema)]));
}

function entriesOf(object: JsonObject): [string, JsonValue][] {
  return Object.entries(object) as [string, JsonValue][];
}

function refToVersionTwo(reference: JsonValue): JsonValue {
  return String(reference).replace('#/components/schemas/', '#/definitions/');
}

function pathToVersionTwo(item: JsonValue): JsonValue {
  return Object.fromEntries(
    entriesOf(item as JsonObject).map(([word, value]) => [
      word,
      word === 'parameters'
        ? (value as unknown as readonly Parameter[]).map(parameterOf)
        : operationOf(value as unknown as Operation),
    ]),
  );
}

function operationOf(operation: Operation): JsonValue {
  const { parameters = [], responses = {}, requestBody, ...others } = operation;
  const answers = Object.entries(responses).map(([code, { description, content = {} }]) => {
    const [given] = Object.values(content);
    return [code, { description, ...(given === undefined ? {} : { schema: toVersionTwo(given.schema) }) }];
  });
  const usual = ['application/json', 'application/yaml'];
  const [body] = Object.values(requestBody?.content ?? {});
  const required = requestBody?.required === true ? { required: true } : {};
  const ofBody =
    body === undefined ? [] : [{ name: 'body', in: 'body', ...required, schema: toVersionTwo(body.schema) }];
  return {
    ...others,
    consumes: requestBody === undefined ? usual : Object.keys(requestBody.content),
    produces: usual,
    schemes: ['https'],
    parameters: [...ofBody, ...parameters.map(parameterOf)],
    responses: Object.fromEntries(answers),
  } as JsonObject;
}

function parameterOf({ schema, ...parameter }: Parameter): JsonObject {
  return { ...parameter, ...schema };
}

interface Parameter {
  readonly schema: JsonObject;
}

type Content = Readonly<Record<string, { readonly schema: JsonValue }>>;

interface Operation {
  readonly parameters?: readonly Parameter[];
  readonly requestBody?: { readonly content: Content; readonly required?: boolean };
  readonly responses?: Readonly<Record<string, { readonly description: string; readonly content?: Content }>>;
}
