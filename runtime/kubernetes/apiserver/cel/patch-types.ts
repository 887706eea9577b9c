/**
 * `Object{…}` and `JSONPatch{…}`, with which mutating policies describe a change. Their values are maps.
 * Pure.
 */
import { spendFor } from './budget.ts';
import { type Compiler, fault } from './compiler.ts';
import type { FunctionTable } from './signature.ts';
import type { Node } from './syntax.ts';
import { dyn, type FieldType, formatType, isAssignable, string, type Type } from './types.ts';

type Fields = readonly (readonly [name: string, type: Type])[];

const patchFields = new Map([
  ['op', string],
  ['path', string],
  ['from', string],
  ['value', dyn],
]);

function structOf(name: string, fields: Fields): Type {
  const entries = fields.map(([property, type]): [string, FieldType] => [property, { property, type }]);
  return { kind: 'object', name, fields: new Map(entries) };
}

export const objectType = structOf('Object', []);
export const jsonPatchType = structOf('JSONPatch', [...patchFields]);

export const patchFunctions: FunctionTable = {
  '::jsonpatch.escapeKey(string): string': ([key], budget) => {
    spendFor(budget, (key as string).length);
    return (key as string).replaceAll('~', '~0').replaceAll('/', '~1');
  },
};

/** The fields of an `Object` are checked when it is applied, because only then is its kind known. */
export function typeOfStruct(compiler: Compiler, node: Node, name: string, fields: Fields): Type {
  if (/^Object($|\.)/.test(name)) return structOf(name, fields);
  if (name !== 'JSONPatch')
    return fault(compiler, node, `undeclared reference to '${name}' (in container '')`).type;
  for (const [field, given] of fields) {
    const wanted = patchFields.get(field);
    if (wanted === undefined) fault(compiler, node, `undefined field '${field}'`);
    else if (!isAssignable(wanted, given, new Map()))
      fault(
        compiler,
        node,
        `expected type of field '${field}' is 'string' but provided type is '${formatType(given)}'`,
      );
  }
  return jsonPatchType;
}
