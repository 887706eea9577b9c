/**
 * Checks that a schema is structural. Each field then has one definition, and `allOf`, `anyOf`, `oneOf` and
 * `not` only limit its values. (k8s.io/apiextensions-apiserver/pkg/apiserver/schema/validation.go,
 * complete.go) Pure.
 */

import { isSameJson, type JsonValue } from '../../../api/schemas/protobuf/json-value.ts';
import type { FieldError } from '../../../api/status.ts';
import { compilePattern } from '../../cel/functions/regex.ts';
import {
  isIntOrString,
  isResource,
  itemsOf,
  keepsUnknown,
  propertyOf,
  type Schema,
  valuesOf,
} from '../../custom-resources/schema/schema.ts';
import { forbiddenField, invalidValue, required } from '../field-errors.ts';
import { when } from '../meta/field-checks.ts';

export function checkStructure(schema: Schema, field: string): readonly FieldError[] {
  const errors = [...checkSubschema(schema, field, 'root'), ...checkComplete(schema, schema, field, field)];
  return errors.sort((a, b) => (`${a.field}: ${a.message}` < `${b.field}: ${b.message}` ? -1 : 1));
}

type Level = 'root' | 'item' | 'field';

const untyped: Readonly<Record<Level, string>> = {
  root: 'must not be empty at the root',
  item: 'must not be empty for specified array items',
  field: 'must not be empty for specified object fields',
};

function checkSubschema(schema: Schema, field: string, level: Level): readonly FieldError[] {
  const items = itemsOf(schema);
  const values = valuesOf(schema);
  const { type = '', additionalProperties: others } = schema;
  const hasOthers = others !== undefined && others !== null;
  const at = `${field}.additionalProperties`;
  return [
    ...when(type === 'array' && items === null, required(`${field}.items`, 'must be specified')),
    ...(items === null ? [] : checkSubschema(items, `${field}.items`, 'item')),
    ...Object.entries(schema.properties ?? {}).flatMap(([name, property]) =>
      checkSubschema(property, `${field}.properties[${name}]`, 'field'),
    ),
    ...when(hasOthers && level === 'root', forbiddenField(at, 'must not be used at the root')),
    ...(values === null ? [] : checkSubschema(values, at, 'field')),
    ...checkExtensions(schema, field),
    ...checkLimits(schema, field, intOrStringPatternOf(schema)),
    ...checkType(schema, field, level),
    ...when(
      isResource(schema) && hasOthers,
      forbiddenField(at, 'must not be used if x-kubernetes-embedded-resource is set'),
    ),
    ...(level === 'root' || isResource(schema) ? checkOwn(schema, field, level) : []),
  ];
}

function checkExtensions(schema: Schema, field: string): readonly FieldError[] {
  const why = 'must be false if x-kubernetes-int-or-string is true';
  const at = (name: string): string => `${field}.x-kubernetes-${name}`;
  const isEmpty = Object.keys(schema.properties ?? {}).length === 0;
  const words =
    'must not be empty if x-kubernetes-embedded-resource is true without x-kubernetes-preserve-unknown-fields';
  return [
    ...when(
      isIntOrString(schema) && keepsUnknown(schema),
      invalidValue(at('preserve-unknown-fields'), true, why),
    ),
    ...when(isIntOrString(schema) && isResource(schema), invalidValue(at('embedded-resource'), true, why)),
    ...when(isResource(schema) && !keepsUnknown(schema) && isEmpty, required(`${field}.properties`, words)),
  ];
}

function checkType(schema: Schema, field: string, level: Level): readonly FieldError[] {
  const { type = '' } = schema;
  const at = `${field}.type`;
  const root = when(
    level === 'root' && type !== '' && type !== 'object',
    invalidValue(at, type, 'must be object at the root'),
  );
  if (isResource(schema) && type !== 'object') {
    const why = 'must be object if x-kubernetes-embedded-resource is true';
    return [...(type === '' ? [required(at, why)] : [invalidValue(at, type, why)]), ...root];
  }
  const isOpen = type === '' && !isIntOrString(schema) && !keepsUnknown(schema);
  return [...when(isOpen, required(at, untyped[level])), ...root];
}

/** Checks `kind`, `apiVersion` and `metadata`, which every object has. */
function checkOwn(schema: Schema, field: string, level: Level): readonly FieldError[] {
  const at = (name: string): string => `${field}.properties[${name}]`;
  const wanted = { kind: 'string', apiVersion: 'string', metadata: 'object' };
  const ofTypes = Object.entries(wanted).flatMap(([name, type]) => {
    const property = propertyOf(schema, name);
    if (property === null || property.type === type) return [];
    return [invalidValue(`${at(name)}.type`, property.type ?? '', `must be ${type}`)];
  });
  const metadata = propertyOf(schema, 'metadata');
  if (metadata === null || level !== 'root') return ofTypes;
  const names = Object.keys(metadata.properties ?? {});
  const isPlain = names.every((name) => name === 'name' || name === 'generateName');
  const others = Object.keys(metadata).filter(
    (name) => !['type', 'properties', 'description'].includes(name),
  );
  const why =
    'must not specify anything other than name and generateName, but metadata is implicitly specified';
  return [...ofTypes, ...when(!isPlain || others.length > 0, forbiddenField(at('metadata'), why))];
}

const intOrString: JsonValue = [{ type: 'integer' }, { type: 'string' }];

/**
 * In plain OpenAPI, a schema can allow integers and strings in two ways: by `anyOf`, or by an `anyOf` in the
 * first item of `allOf`. Returns which of the two forms the schema uses (`anyOf` or `allOf`), or null if it
 * uses neither.
 */
function intOrStringPatternOf({ anyOf, allOf }: Schema): 'anyOf' | 'allOf' | null {
  if (isSameJson(anyOf ?? [], intOrString)) return 'anyOf';
  return isSameJson(allOf?.[0]?.anyOf ?? [], intOrString) ? 'allOf' : null;
}

function checkLimits(schema: Schema, field: string, skips: 'anyOf' | 'allOf' | null): readonly FieldError[] {
  const { anyOf, allOf, oneOf, not, pattern = '' } = schema;
  const compiled = pattern === '' ? null : compilePattern(pattern);
  const all = (limits: readonly Schema[] | undefined, name: string): readonly FieldError[] =>
    (limits ?? []).flatMap((limit, index) => {
      const skipsOwn = name === 'allOf' && index === 0 && skips === 'allOf' ? 'anyOf' : null;
      return checkLimit(limit, `${field}.${name}[${index}]`, skipsOwn);
    });
  return [
    ...(skips === 'anyOf' ? [] : all(anyOf, 'anyOf')),
    ...all(allOf, 'allOf'),
    ...all(oneOf, 'oneOf'),
    ...(not ? checkLimit(not, `${field}.not`, null) : []),
    ...when(
      typeof compiled === 'string',
      invalidValue(`${field}.pattern`, pattern, `must be a valid regular expression, but isn't: ${compiled}`),
    ),
  ];
}

/**
 * Fields that must not be set inside `allOf`, `anyOf`, `oneOf` and `not`. The error says that the field must
 * be "empty", "undefined" or "false".
 */
const forbiddenInLimits = [
  ['type', 'empty'],
  ['additionalProperties', 'undefined'],
  ['default', 'undefined'],
  ['title', 'empty'],
  ['description', 'empty'],
  ['nullable', 'false'],
  ['x-kubernetes-preserve-unknown-fields', 'false'],
  ['x-kubernetes-embedded-resource', 'false'],
  ['x-kubernetes-int-or-string', 'false'],
  ['x-kubernetes-list-map-keys', 'empty'],
  ['x-kubernetes-list-type', 'undefined'],
  ['x-kubernetes-map-type', 'undefined'],
] as const;

function checkLimit(limit: Schema, field: string, skips: 'anyOf' | null): readonly FieldError[] {
  const items = itemsOf(limit);
  const isSaid = (value: unknown): boolean =>
    value !== undefined && value !== null && value !== '' && value !== false;
  return [
    ...checkLimits(limit, field, skips),
    ...(items === null ? [] : checkLimit(items, `${field}.items`, null)),
    ...Object.entries(limit.properties ?? {}).flatMap(([name, property]) =>
      checkLimit(property, `${field}.properties[${name}]`, null),
    ),
    ...forbiddenInLimits.flatMap(([name, what]) =>
      when(isSaid(limit[name]), forbiddenField(`${field}.${name}`, `must be ${what} to be structural`)),
    ),
    ...when(
      propertyOf(limit, 'metadata') !== null,
      forbiddenField(`${field}.properties[metadata]`, 'must not be specified in a nested context'),
    ),
  ];
}

/**
 * Checks that each field inside `allOf`, `anyOf`, `oneOf` and `not` is also defined outside them.
 * @param place the definition of the field
 * @param limitPath the path of `limit`, for the error
 */
function checkComplete(
  limit: Schema,
  place: Schema,
  field: string,
  limitPath: string,
): readonly FieldError[] {
  const { anyOf, allOf, oneOf, not } = limit;
  const all = (limits: readonly Schema[] | undefined, name: string): readonly FieldError[] =>
    (limits ?? []).flatMap((one, index) => checkWithin(one, place, field, `${limitPath}.${name}[${index}]`));
  return [
    ...(not ? checkWithin(not, place, field, `${limitPath}.not`) : []),
    ...all(allOf, 'allOf'),
    ...all(anyOf, 'anyOf'),
    ...all(oneOf, 'oneOf'),
  ];
}

function checkWithin(limit: Schema, place: Schema, field: string, limitPath: string): readonly FieldError[] {
  const items = itemsOf(limit);
  const below = (next: Schema, nextPlace: Schema | null, step: string): readonly FieldError[] => {
    const [at, from] = [`${field}.${step}`, `${limitPath}.${step}`];
    return nextPlace === null
      ? [required(at, `because it is defined in ${from}`)]
      : checkWithin(next, nextPlace, at, from);
  };
  return [
    ...checkComplete(limit, place, field, limitPath),
    ...(items === null ? [] : below(items, itemsOf(place), 'items')),
    ...Object.entries(limit.properties ?? {}).flatMap(([name, property]) =>
      below(property, propertyOf(place, name), `properties[${name}]`),
    ),
  ];
}
