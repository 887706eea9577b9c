/** Formats JSON like Go's `%v`, for the error messages of kube-apiserver. */
import { compareAsBytes, isObject, type JsonValue } from '../../api/schemas/protobuf/json-value.ts';

/** Error messages quote at most this many characters of a client's body. */
const maxCharacters = 10_000;

/** For example `map[image:web name:a]`, `[1 2]`, `<nil>`. Long results are cut. */
export function formatAsGo(value: JsonValue): string {
  const text = format(value);
  return text.length > maxCharacters ? `${text.slice(0, maxCharacters)}...` : text;
}

function format(value: JsonValue): string {
  if (value === null) return '<nil>';
  if (Array.isArray(value)) return `[${value.map((item) => format(item as JsonValue)).join(' ')}]`;
  if (!isObject(value)) return String(value);
  const names = Object.keys(value).sort(compareAsBytes);
  return `map[${names.map((name) => `${name}:${format(value[name] ?? null)}`).join(' ')}]`;
}
