/**
 * Converts the OpenAPI v2 document to several documents of v3, by the rules of k8s.io/kube-openapi.
 * `documentOf` selects the document for each path.
 */
import type { Definitions } from './definitions.ts';
import type { Operation, Parameter, PathItem, Schema, Swagger } from './document.ts';
import { documentOf } from './paths.ts';
import { reachable } from './version2.ts';

/** By name, such as `apis/apps/v1`. */
export type Documents = ReadonlyMap<string, unknown>;

export function makeVersion3(swagger: Swagger): Documents {
  const schemas = Object.fromEntries(
    Object.entries(swagger.definitions).map(([name, schema]) => [name, definition(name, schema)]),
  );
  const byDocument = Map.groupBy(Object.entries(swagger.paths), ([path]) => documentOf(path));
  const documents = [...byDocument].map(
    ([name, items]) => [name, makeDocument(swagger, schemas, items)] as const,
  );
  return new Map(documents.sort(([a], [b]) => (a < b ? -1 : 1)));
}

function makeDocument(
  swagger: Swagger,
  schemas: Definitions,
  items: readonly (readonly [string, PathItem])[],
): unknown {
  const paths = Object.fromEntries(items.map(([path, item]) => [path, pathItem(item, swagger)]));
  const used = reachable(schemas, paths);
  return {
    components: {
      ...(Object.keys(used).length > 0 && { schemas: used }),
      securitySchemes: swagger.securityDefinitions,
    },
    info: swagger.info,
    openapi: '3.0.0',
    paths,
  };
}

/** Types whose JSON value can be a string or a number. Version 2 of OpenAPI cannot express this. */
const alternatives: Readonly<Record<string, readonly Schema[]>> = {
  'io.k8s.apimachinery.pkg.api.resource.Quantity': [{ type: 'string' }, { type: 'number' }],
  'io.k8s.apimachinery.pkg.util.intstr.IntOrString': [{ type: 'integer' }, { type: 'string' }],
};

function definition(name: string, schema: Schema): Schema {
  const oneOf = alternatives[name];
  if (oneOf === undefined) return moved(schema);
  const { type: _, ...rest } = schema;
  return { ...rest, oneOf };
}

/** Converts references: version 3 has another prefix for them and allows no other keys beside `$ref`. */
function moved(schema: Schema): Schema {
  const { $ref, properties, items, additionalProperties, ...rest } = schema;
  const reference = $ref && { $ref: $ref.replace('#/definitions/', '#/components/schemas/') };
  if (reference && Object.keys(rest).length === 0) return reference;
  return {
    ...rest,
    ...(reference && { allOf: [reference] }),
    ...(properties && {
      properties: Object.fromEntries(Object.entries(properties).map(([name, of]) => [name, moved(of)])),
    }),
    ...(items && { items: moved(items) }),
    ...(additionalProperties && { additionalProperties: moved(additionalProperties) }),
  };
}

function pathItem(item: PathItem, swagger: Swagger): unknown {
  return Object.fromEntries(
    Object.entries(item).map(([method, value]) =>
      method === 'parameters'
        ? [method, (value as readonly Parameter[]).map((one) => parameter(resolved(one, swagger)))]
        : [method, operation(value as Operation, swagger)],
    ),
  );
}

/**
 * Replaces a reference to a shared parameter by the parameter, because the documents of version 3 have no
 * shared parameters.
 */
function resolved(one: Parameter, swagger: Swagger): Parameter {
  return one.$ref === undefined ? one : swagger.parameters[one.$ref.replace('#/parameters/', '')]!;
}

function parameter({ type, uniqueItems, ...rest }: Parameter): unknown {
  return { ...rest, schema: { ...(type && { type }), ...(uniqueItems && { uniqueItems }) } };
}

function operation(
  { consumes, produces, schemes: _, parameters, responses, ...rest }: Operation,
  swagger: Swagger,
): unknown {
  const all = (parameters ?? []).map((one) => resolved(one, swagger));
  const body = all.find((one) => one.in === 'body');
  const others = all.filter((one) => one.in !== 'body').map(parameter);
  return {
    ...rest,
    ...(others.length > 0 && { parameters: others }),
    ...(body?.schema && {
      requestBody: {
        content: contents(consumes ?? ['*/*'], body.schema),
        ...(body.required && { required: true }),
      },
    }),
    responses: Object.fromEntries(
      Object.entries(responses).map(([status, { schema, ...response }]) => [
        status,
        schema === undefined ? response : { ...response, content: contents(produces ?? [], schema) },
      ]),
    ),
  };
}

function contents(mediaTypes: readonly string[], schema: Schema): unknown {
  return Object.fromEntries(mediaTypes.map((mediaType) => [mediaType, { schema: moved(schema) }]));
}
