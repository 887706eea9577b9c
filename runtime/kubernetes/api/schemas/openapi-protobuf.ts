/**
 * Encodes the OpenAPI v2 document in protobuf, because kubectl requests this form. The messages are those of
 * gnostic (`OpenAPIv2.proto`). Most messages have the same structure as the JSON document. `specialMessages`
 * converts the others.
 */
import protobuf from 'protobufjs/light.js';
import { readGenerated } from './generated-files.ts';

type Json = Readonly<Record<string, unknown>>;

/** The definitions of the messages, in the JSON format of protobufjs. */
export const openApiMessagesFile = 'openapi-v2-messages.json';

let known: protobuf.Root | null = null;

/**
 * Encodes a document or a part of one. The bytes of a part can be appended to those of another document,
 * because protobuf merges messages. Keywords that v2 does not have are left out.
 */
export function encodeSwagger(swagger: object, messages: protobuf.Root = knownMessages()): Uint8Array {
  const document = messages.lookupType('openapi.v2.Document');
  return document.encode(document.fromObject(messageOf(document, swagger) as Json)).finish();
}

function knownMessages(): protobuf.Root {
  if (known !== null) return known;
  known = protobuf.Root.fromJSON(JSON.parse(readGenerated(openApiMessagesFile).toString('utf8')));
  known.resolveAll();
  return known;
}

/** Converts a value of the document to the fields of a message. */
function messageOf(type: protobuf.Type, value: unknown): unknown {
  const special = specialMessages[type.name];
  if (special !== undefined) return special(type, value);
  const fields: Record<string, unknown> = {};
  const extensions: unknown[] = [];
  for (const [key, item] of Object.entries(value as Json)) {
    if (key.startsWith('x-')) extensions.push({ name: key, value: anyOf(item) });
    else if (fieldName(key) in type.fields) fields[fieldName(key)] = fieldValue(type, fieldName(key), item);
  }
  return { ...fields, ...(extensions.length > 0 && { vendor_extension: extensions }) };
}

function fieldName(key: string): string {
  return key === '$ref' ? '_ref' : key.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
}

function fieldValue(type: protobuf.Type, name: string, value: unknown): unknown {
  const field = type.fields[name] as protobuf.Field;
  const of = field.resolvedType;
  if (!(of instanceof protobuf.Type)) return value;
  return field.repeated
    ? (value as readonly unknown[]).map((item) => messageOf(of, item))
    : messageOf(of, value);
}

/** Extensions hold their value as YAML text, and JSON is valid YAML. */
function anyOf(value: unknown): unknown {
  return { yaml: `${JSON.stringify(value)}\n` };
}

/** Converts an object to a list of names and values. */
function named(field: string) {
  return (type: protobuf.Type, value: unknown): unknown => {
    const item = type.fields[field]!.resolvedType as protobuf.Type;
    return {
      [field]: Object.entries(value as Json).map(([name, of]) => ({
        name,
        value: fieldValue(item, 'value', of),
      })),
    };
  };
}

/** Chooses one of several messages for a value. */
function oneOf(choose: (value: Json) => string) {
  return (type: protobuf.Type, value: unknown): unknown => {
    const name = choose(value as Json);
    return { [name]: fieldValue(type, name, value) };
  };
}

const specialMessages: Readonly<Record<string, (type: protobuf.Type, value: unknown) => unknown>> = {
  Any: (_, value) => anyOf(value),
  Definitions: named('additional_properties'),
  ParameterDefinitions: named('additional_properties'),
  Properties: named('additional_properties'),
  SecurityDefinitions: named('additional_properties'),
  SecurityRequirement: named('additional_properties'),
  Paths: named('path'),
  Responses: named('response_code'),
  ParametersItem: oneOf((value) => ('$ref' in value ? 'json_reference' : 'parameter')),
  ResponseValue: oneOf((value) => ('$ref' in value ? 'json_reference' : 'response')),
  Parameter: oneOf((value) => (value.in === 'body' ? 'body_parameter' : 'non_body_parameter')),
  NonBodyParameter: oneOf((value) => `${String(value.in)}_parameter_sub_schema`),
  SchemaItem: oneOf(() => 'schema'),
  AdditionalPropertiesItem: oneOf(() => 'schema'),
  SecurityDefinitionsItem: oneOf(() => 'api_key_security'),
  TypeItem: (_, value) => ({ value: [value] }),
  StringArray: (_, value) => ({ value }),
  ItemsItem: (type, value) => ({
    schema: [messageOf(type.fields.schema!.resolvedType as protobuf.Type, value)],
  }),
};
