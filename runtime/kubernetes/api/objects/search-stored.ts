/**
 * Searches the bytes of a stored object without parsing them. Parsing would be the main cost of a list or
 * watch with a selector. Pure.
 */

/**
 * Only the start of an object is searched. Names and labels often fit in the first of these lengths, and
 * nearly always in the second.
 */
const [fewBytes, searchedBytes] = [320, 2048];

/**
 * These patterns rely on the order in which `encodeForStore` writes an object: the labels follow the plain
 * fields of the metadata. Valid labels have no characters that JSON escapes.
 */
const plainField = String.raw`"\w+":(?:"[^"\\]*"|\d+|null),`;
const label = String.raw`"[\w./-]+":"[\w.-]*"`;
const start = new RegExp(
  String.raw`^\{"kind":"\w+","apiVersion":"[\w./-]+","metadata":\{(?:${plainField})*"labels":(\{${label}(?:,${label})*\})`,
);

/** Returns the JSON of `metadata.labels`. Null if the object must be parsed to find its labels. */
export function labelsTextOf(stored: Uint8Array): string | null {
  const found = searchLabels(stored, fewBytes) ?? searchLabels(stored, searchedBytes);
  return found ?? (mayContain(stored, labelsWord) ? null : '{}');
}

function searchLabels(stored: Uint8Array, length: number): string | undefined {
  return start.exec(asBuffer(stored).toString('latin1', 0, length))?.[1];
}

const labelsWord = Buffer.from('"labels"');
/** JSON can write any letter as `\u…`, so an object with such an escape may contain every string. */
export const unicodeEscape = Buffer.from('\\u');

/**
 * Returns the JSON that an object must contain if one of its fields has this value. Null if the value can be
 * spelled in several ways, or could be the default of a field that is left out, such as `false` or `0`.
 */
export function jsonOfWord(value: string): Buffer | null {
  return /^(?!true$|false$)[A-Za-z][\w.:-]*$/.test(value) ? Buffer.from(`"${value}"`) : null;
}

/** Returns false only if the object certainly does not contain this JSON string. */
export function mayContain(stored: Uint8Array, json: Buffer): boolean {
  const bytes = asBuffer(stored);
  return bytes.includes(json) || bytes.includes(unicodeEscape);
}

function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}
