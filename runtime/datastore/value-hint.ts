/**
 * A reader's hint about the values that it wants. The core's thread drops the other items of a range, because
 * passing an item to the reader's thread costs more than searching it. Pure.
 */
import type { ByteReader, ByteWriter } from '../base/encoding/bytes.ts';
import type { KeyValue } from './state-machine/model.ts';
import { maxSearchedTexts, type TextSearch } from './state-machine/text-search.ts';

/**
 * A value is unwanted if it lacks one of `required`, and contains none of `unless`. Bytes after a zero byte
 * may be overlooked.
 */
export interface ValueHint {
  readonly required: readonly Uint8Array[];
  readonly unless: readonly Uint8Array[];
}

/** A search that finds at least the wanted values. Null if the hint cannot be reduced to one. */
export function searchOf(hint: ValueHint | undefined): TextSearch | null {
  if (hint === undefined || hint.required.length === 0 || hint.unless.length >= maxSearchedTexts) return null;
  const longest = hint.required.reduce((best, part) => (part.length > best.length ? part : best));
  return [longest, ...hint.unless];
}

export function withoutUnwanted<Page extends { readonly items: readonly KeyValue[] }>(
  page: Page,
  hint: ValueHint | undefined,
): Page {
  if (hint === undefined) return page;
  return { ...page, items: page.items.filter(({ value }) => mayBeWanted(value, hint)) };
}

function mayBeWanted(value: Uint8Array, { required, unless }: ValueHint): boolean {
  const bytes = Buffer.isBuffer(value)
    ? value
    : Buffer.from(value.buffer, value.byteOffset, value.byteLength);
  return (
    required.every((part) => bytes.includes(part as Buffer)) ||
    unless.some((part) => bytes.includes(part as Buffer))
  );
}

export function writeHint(writer: ByteWriter, { required, unless }: ValueHint): void {
  for (const parts of [required, unless]) writer.list(parts, (part) => writer.bytes(part));
}

export function readHint(reader: ByteReader): ValueHint {
  const readParts = (): readonly Uint8Array[] => reader.list(() => reader.bytes());
  return { required: readParts(), unless: readParts() };
}
