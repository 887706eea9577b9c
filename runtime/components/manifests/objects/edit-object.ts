/** Returns changed copies of manifests. The builder uses this file too. Pure. */
import { isSet, objectAt, textEntriesAt } from '../../../kubernetes/api/objects/read-path.ts';

export type Path = readonly string[];

export interface AnyObject {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: { readonly name?: string; readonly namespace?: string };
}

export function isSecret({ apiVersion, kind }: AnyObject): boolean {
  return apiVersion === 'v1' && kind === 'Secret';
}

/** Creates the maps on the way. `undefined` deletes the field. */
export function withField<Value>(value: Value, [step, ...rest]: Path, last: unknown): Value {
  if (step === undefined) return last as Value;
  if (Array.isArray(value))
    return value.map((item, index) => (String(index) === step ? withField(item, rest, last) : item)) as Value;
  const fields = new Map(Object.entries(objectAt(value)));
  if (last === undefined && !fields.has(step)) return value;
  const inner = withField(fields.get(step), rest, last);
  if (inner === undefined) fields.delete(step);
  else fields.set(step, inner);
  return Object.fromEntries(fields) as Value;
}

export function withAnnotation<Value>(object: Value, name: string, text: string | undefined): Value {
  return withField(object, ['metadata', 'annotations', name], text);
}

/** Moves a Secret's `stringData` into `data`, as the API does. Invalid entries stay for the API to refuse. */
export function withoutStringData<Value extends AnyObject>(object: Value): Value {
  if (!isSecret(object) || !isSet(object, 'stringData')) return object;
  const moved = textEntriesAt(object, 'stringData').map(([key, text]) => [
    key,
    Buffer.from(text).toString('base64'),
  ]);
  const rest = Object.entries(objectAt(object, 'stringData')).filter(([, one]) => typeof one !== 'string');
  const data = { ...objectAt(object, 'data'), ...Object.fromEntries(moved) };
  return withField(
    { ...object, data },
    ['stringData'],
    rest.length > 0 ? Object.fromEntries(rest) : undefined,
  );
}
