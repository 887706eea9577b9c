/**
 * Converts etcd's messages to and from the JSON of etcd's HTTP gateway: names as in rpc.proto, bytes in
 * Base64, 64-bit numbers as text, and no fields with default values. When reading, names in camel case are
 * accepted too. Pure.
 */
import { fieldsOf, type MessageName } from './messages.ts';
import { type Long, toNumber, toUnsigned } from './numbers.ts';
import { GrpcError, grpcCode } from './status.ts';

/** The names of enum values, in order of their numbers. */
const choices: Readonly<Record<string, readonly string[]>> = {
  sortOrder: ['NONE', 'ASCEND', 'DESCEND'],
  sortTarget: ['KEY', 'VERSION', 'CREATE', 'MOD', 'VALUE'],
  result: ['EQUAL', 'GREATER', 'LESS', 'NOT_EQUAL'],
  target: ['VERSION', 'CREATE', 'MOD', 'VALUE', 'LEASE'],
  filters: ['NOPUT', 'NODELETE'],
  action: ['GET', 'ACTIVATE', 'DEACTIVATE'],
  alarm: ['NONE', 'NOSPACE', 'CORRUPT'],
  type: ['PUT', 'DELETE'],
};

/** JSON names that differ from the field's name in snake case, by field. */
const otherNames: Readonly<Record<string, string>> = {
  id: 'ID',
  ttl: 'TTL',
  grantedTtl: 'grantedTTL',
  peerUrls: 'peerURLs',
  clientUrls: 'clientURLs',
};

function jsonName(message: MessageName, field: string): string {
  if (message === 'StatusResponse' || field === 'isLearner') return field;
  if (message.startsWith('Alarm') && field === 'memberId') return 'memberID';
  return otherNames[field] ?? field.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
}

/** @throws GrpcError if a field has the wrong type */
export function fromJson(name: MessageName, json: unknown): Readonly<Record<string, unknown>> {
  if (typeof json !== 'object' || json === null || Array.isArray(json))
    throw new GrpcError(grpcCode.invalidArgument, `a ${name} must be an object`);
  const given = json as Readonly<Record<string, unknown>>;
  const message: Record<string, unknown> = {};
  for (const { field, type, isRepeated } of fieldsOf(name)) {
    const value = given[jsonName(name, field)] ?? given[field];
    const read = (one: unknown): unknown => valueFromJson(field, type, one);
    if (isRepeated) message[field] = value === undefined ? [] : listOf(field, value).map(read);
    else message[field] = value === undefined || value === null ? absent(type) : read(value);
  }
  return message;
}

function listOf(field: string, value: unknown): readonly unknown[] {
  if (Array.isArray(value)) return value;
  throw new GrpcError(grpcCode.invalidArgument, `${field} must be a list`);
}

/** The value of an absent field, as in a decoded message. */
function absent(type: string): unknown {
  switch (type) {
    case 'bytes':
      return new Uint8Array();
    case 'string':
      return '';
    case 'bool':
      return false;
    case 'int32':
    case 'uint32':
    case 'int64':
    case 'uint64':
      return 0;
    default:
      return null;
  }
}

function valueFromJson(field: string, type: string, value: unknown): unknown {
  const wrong = (what: string): never => {
    throw new GrpcError(grpcCode.invalidArgument, `${field} must be ${what}`);
  };
  switch (type) {
    case 'bytes':
      return typeof value === 'string' ? Buffer.from(value, 'base64') : wrong('text in Base64');
    case 'string':
      return typeof value === 'string' ? value : wrong('text');
    case 'bool':
      return typeof value === 'boolean' ? value : wrong('true or false');
    case 'int32':
    case 'uint32':
    case 'int64':
    case 'uint64': {
      const named = choices[field]?.indexOf(String(value)) ?? -1;
      const number = named < 0 ? Number(value) : named;
      return Number.isSafeInteger(number) && value !== '' ? number : wrong('a whole number');
    }
    default:
      return fromJson(type as MessageName, value);
  }
}

export function toJson(name: MessageName, message: Readonly<Record<string, unknown>>): object {
  const fields = fieldsOf(name).flatMap(({ field, type, isRepeated }): [string, unknown][] => {
    const value = message[field];
    if (value === undefined || value === null) return [];
    if (isRepeated) {
      const all = (value as readonly unknown[]).map((one) => valueToJson(field, type, one) ?? '');
      return all.length === 0 ? [] : [[jsonName(name, field), all]];
    }
    const json = valueToJson(field, type, value);
    return json === undefined ? [] : [[jsonName(name, field), json]];
  });
  return Object.fromEntries(fields);
}

/** @returns undefined for a default value */
function valueToJson(field: string, type: string, value: unknown): unknown {
  switch (type) {
    case 'bytes': {
      const bytes = value as Uint8Array;
      return bytes.length === 0 ? undefined : Buffer.from(bytes).toString('base64');
    }
    case 'string':
    case 'bool':
      return value || undefined;
    case 'int32':
    case 'uint32':
      return value === 0 ? undefined : (choices[field]?.[value as number] ?? value);
    case 'int64':
    case 'uint64': {
      const text =
        type === 'uint64'
          ? String(toUnsigned(value as Long | number))
          : String(toNumber(value as Long | number));
      return text === '0' ? undefined : text;
    }
    default:
      return toJson(type as MessageName, value as Readonly<Record<string, unknown>>);
  }
}
