/**
 * Finds the maximum sizes of the values that a schema describes: from its own limits, or else from the
 * maximum size of a request. (k8s.io/apiserver/pkg/cel/common/schemas.go, pkg/cel/limits.go) Pure.
 */
import { escapeProperty } from '../../cel/escape.ts';
import type { Extent } from '../../cel/sizes.ts';
import { isIntOrString, isResource, itemsOf, type Schema, valuesOf } from '../schema/schema.ts';

interface Measured {
  readonly extent: Extent;
  /** The minimum size of the value as JSON. */
  readonly minBytes: number;
}

const requestBytes = 3 * 1024 * 1024;
/** The longest string in bytes: it fills a whole request, except for its quotation marks. */
const maxText = requestBytes - 2;
/** A character has up to four bytes. */
const bytesOfCharacter = 4;
const times = { maxDuration: 32, minDuration: 3, date: 12, maxTime: 32, minTime: 21 } as const;

/**
 * @param isRoot true if the schema describes a whole object, which always has a kind and metadata
 * @returns null if expressions cannot access the value
 */
export function extentOfSchema(schema: Schema, isRoot: boolean): Extent | null {
  return measure(schema, isRoot)?.extent ?? null;
}

/** How many times a value can occur in a request if the list or map that contains it has no limit. */
export function maxOccurrencesInRequest(schema: Schema, isRoot: boolean): number {
  const { minBytes } = measure(schema, isRoot) ?? { minBytes: 1 };
  return Math.floor(requestBytes / (minBytes + 1));
}

function measure(schema: Schema, hasMetadata: boolean): Measured | null {
  if (isIntOrString(schema)) return measured(textExtent(schema), 1);
  switch (schema.type) {
    case 'object':
      return measureObject(schema, (hasMetadata || isResource(schema)) && !declaresOwnFields(schema));
    case 'array':
      return measureList(schema);
    case 'string':
      return measureText(schema);
    case 'boolean':
      return measured(0, 4);
    case 'integer':
    case 'number':
      return measured(0, 1);
    default:
      return null;
  }
}

function measured(most: number, minBytes: number, more: Partial<Extent> = {}): Measured {
  return { extent: { most, ...more }, minBytes };
}

function measureList(schema: Schema): Measured | null {
  const items = itemsOf(schema);
  const item = items === null ? null : measure(items, false);
  if (item === null) return null;
  const most = schema.maxItems ?? Math.floor((requestBytes - 2) / (item.minBytes + 1));
  return measured(Math.max(0, Number(most)), 2, { element: item.extent });
}

/**
 * The minimum size of a map's entry without its value: a key of two characters, its quotation marks, the
 * colon and a comma.
 */
const entryBytes = 6;

function measureObject(schema: Schema, hasMetadata: boolean): Measured | null {
  const values = valuesOf(schema);
  if (values !== null) {
    const value = measure(values, false);
    if (value === null) return null;
    const most = schema.maxProperties ?? Math.floor((requestBytes - 2) / (value.minBytes + entryBytes));
    return measured(Math.max(0, Number(most)), 2, { element: value.extent, key: { most: 0 } });
  }
  const fields = new Map<string, Extent>(hasMetadata ? ownFields : []);
  let minBytes = 2;
  for (const [property, one] of Object.entries(schema.properties ?? {})) {
    const field = measure(one, false);
    if (field === null) continue;
    const name = escapeProperty(property);
    if (name !== null && !(hasMetadata && ownFields.has(property))) fields.set(name, field.extent);
    const isThere = schema.required?.includes(property) === true && one.default === undefined;
    if (isThere) minBytes += Buffer.byteLength(property) + field.minBytes + 4;
  }
  return measured(0, minBytes, { fields });
}

/** If a schema declares all of `ownFields` itself, its limits apply to them. */
function declaresOwnFields({ properties }: Schema): boolean {
  const names = properties?.metadata?.properties;
  return [properties?.kind, properties?.apiVersion, names?.name, names?.generateName].every(
    (one) => one?.type === 'string',
  );
}

const anyText: Extent = { most: maxText };
const ownFields: ReadonlyMap<string, Extent> = new Map([
  ['kind', anyText],
  ['apiVersion', anyText],
  [
    'metadata',
    {
      most: 0,
      fields: new Map([
        ['name', anyText],
        ['generateName', anyText],
      ]),
    },
  ],
]);

function measureText(schema: Schema): Measured {
  switch (schema.format) {
    case 'byte':
      return measured(Number(schema.maxLength ?? maxText), 2);
    case 'duration':
      return measured(times.maxDuration, times.minDuration);
    case 'date':
      return measured(times.date, times.date);
    case 'date-time':
      return measured(times.maxTime, times.minTime);
    default:
      return measured(textExtent(schema), 2);
  }
}

function textExtent({ maxLength, enum: values }: Schema): number {
  if (typeof maxLength === 'number') return Math.max(0, maxLength) * bytesOfCharacter;
  const texts = (values ?? []).filter((one): one is string => typeof one === 'string');
  return texts.length === 0 ? maxText : Math.max(...texts.map((one) => Buffer.byteLength(one)));
}
