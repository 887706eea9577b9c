/**
 * Records with a fixed layout. One table of fields (name, offset, type) is used to encode and to decode.
 * Integers are little-endian, as in GPT, PE and ELF on our architectures. With `bigEndian`, `encodeRecord`
 * writes them big-endian, for qcow2 and VHD.
 */

export type FieldType = 'u8' | 'u16' | 'u32' | 'u64' | 'i64' | `bytes${number}`;

export interface Field {
  readonly offset: number;
  readonly type: FieldType;
}

export type Layout = Readonly<Record<string, Field>>;

type ValueOf<Type extends FieldType> = Type extends 'u64' | 'i64'
  ? bigint
  : Type extends 'u8' | 'u16' | 'u32'
    ? number
    : Uint8Array;

export type RecordOf<L extends Layout> = { readonly [Name in keyof L]: ValueOf<L[Name]['type']> };

/**
 * Encodes the record as `size` bytes. Bytes that belong to no field are zero. Throws a RangeError if a byte
 * string is longer than its field.
 */
export function encodeRecord<L extends Layout>(
  layout: L,
  size: number,
  record: RecordOf<L>,
  bigEndian = false,
): Uint8Array {
  const little = !bigEndian;
  const bytes = new Uint8Array(size);
  const view = new DataView(bytes.buffer);
  for (const [name, field] of Object.entries(layout)) {
    const value = record[name];
    if (field.type === 'u8') view.setUint8(field.offset, value as number);
    else if (field.type === 'u16') view.setUint16(field.offset, value as number, little);
    else if (field.type === 'u32') view.setUint32(field.offset, value as number, little);
    else if (field.type === 'u64') view.setBigUint64(field.offset, value as bigint, little);
    else if (field.type === 'i64') view.setBigInt64(field.offset, value as bigint, little);
    else putBytes(bytes, name, field, value as Uint8Array);
  }
  return bytes;
}

function putBytes(bytes: Uint8Array, name: string, field: Field, value: Uint8Array): void {
  const size = byteCount(field);
  if (value.length > size)
    throw new RangeError(`${name} has ${value.length} bytes, but there is room for only ${size}`);
  bytes.set(value, field.offset);
}

/**
 * Decodes the record at `offset`.
 * @throws RangeError when the bytes end before the record does.
 */
export function decodeRecord<L extends Layout>(layout: L, bytes: Uint8Array, offset = 0): RecordOf<L> {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const read = ([name, field]: [string, Field]): [string, number | bigint | Uint8Array] => {
    const at = offset + field.offset;
    if (field.type === 'u8') return [name, view.getUint8(at)];
    if (field.type === 'u16') return [name, view.getUint16(at, true)];
    if (field.type === 'u32') return [name, view.getUint32(at, true)];
    if (field.type === 'u64') return [name, view.getBigUint64(at, true)];
    if (field.type === 'i64') return [name, view.getBigInt64(at, true)];
    if (at + byteCount(field) > bytes.length) throw new RangeError(`${name} lies beyond the end of the data`);
    return [name, bytes.slice(at, at + byteCount(field))];
  };
  return Object.fromEntries(Object.entries(layout).map(read)) as RecordOf<L>;
}

function byteCount(field: Field): number {
  return Number(field.type.slice('bytes'.length));
}

export function alignUp(value: number, alignment: number): number {
  return Math.ceil(value / alignment) * alignment;
}
