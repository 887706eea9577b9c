/** Reads DNS questions and writes DNS answers (RFC 1035, RFC 6891). Pure. */
import { isIPv4 } from 'node:net';
import { readAddress } from '../../../base/ip-address.ts';

export const recordTypes = {
  A: 1,
  NS: 2,
  CNAME: 5,
  SOA: 6,
  PTR: 12,
  TXT: 16,
  AAAA: 28,
  SRV: 33,
  ANY: 255,
} as const;
export const codes = {
  ok: 0,
  malformed: 1,
  failed: 2,
  missing: 3,
  unsupported: 4,
  refused: 5,
  badVersion: 16,
} as const;

export interface Question {
  readonly id: number;
  /** In lower case, without the dot at the end. */
  readonly name: string;
  readonly type: number;
  readonly wantsRecursion: boolean;
  /** The largest answer that the client accepts over UDP. */
  readonly maxBytes: number;
  readonly hasExtension: boolean;
  /** The version of EDNS. Only 0 is defined. */
  readonly extensionVersion: number;
  /** Whether the question has the class IN or ANY. */
  readonly isInternet: boolean;
  /** The question as the client wrote it, which the answer repeats. */
  readonly bytes: Buffer;
}

export interface DnsRecord {
  /** '' stands for the name in the question. */
  readonly name: string;
  readonly type: number;
  readonly ttlSeconds: number;
  readonly data: Buffer;
}

export const headerBytes = 12;
/** Longer names (RFC 1035, 2.3.4) and questions are refused as malformed. Real questions are far shorter. */
const [maxNameBytes, maxQuestionBytes] = [255, 4096];
const [internetClass, anyClass] = [1, 255];
export const extensionType = 41;
/**
 * The size limits of a UDP answer. Every client accepts `minUdpBytes`. Packets above `maxUdpBytes` may be
 * fragmented, and fragmented packets get lost more often.
 */
const [minUdpBytes, maxUdpBytes] = [512, 1232];
/** A pointer to the name in the question, which always comes directly after the header. */
const questionPointer = Buffer.from([0xc0, headerBytes]);

/** @returns the question, or an error code for the answer. Null if the message must not be answered. */
export function readQuestion(message: Buffer): Question | number | null {
  // Ignore messages that are themselves answers, because replying to them could start an endless exchange.
  if (message.length < headerBytes || (message.readUInt8(2) & 0x80) !== 0) return null;
  if ((message.readUInt8(2) & 0x78) !== 0) return codes.unsupported;
  if (message.length > maxQuestionBytes) return codes.malformed;
  const labels: string[] = [];
  let at = headerBytes;
  for (let length = message[at]; length !== 0; length = message[at]) {
    // A length above 63 would be a compression pointer. That is invalid here, because the question's name is
    // the first in the message and has no earlier name to point to.
    if (length === undefined || length > 63 || message.length < at + 1 + length) return codes.malformed;
    labels.push(message.toString('latin1', at + 1, at + 1 + length).toLowerCase());
    at += 1 + length;
  }
  if (at + 1 - headerBytes > maxNameBytes) return codes.malformed;
  const end = at + 5;
  if (message.readUInt16BE(4) !== 1 || message.length < end) return codes.malformed;
  const hasExtension =
    message.length >= end + 11 && message[end] === 0 && message.readUInt16BE(end + 1) === extensionType;
  const accepted = hasExtension ? message.readUInt16BE(end + 3) : minUdpBytes;
  return {
    id: message.readUInt16BE(0),
    name: labels.join('.'),
    type: message.readUInt16BE(at + 1),
    wantsRecursion: (message.readUInt8(2) & 1) !== 0,
    maxBytes: Math.min(Math.max(accepted, minUdpBytes), maxUdpBytes),
    hasExtension,
    extensionVersion: hasExtension ? (message[end + 6] ?? 0) : 0,
    isInternet: [internetClass, anyClass].includes(message.readUInt16BE(at + 3)),
    bytes: message.subarray(headerBytes, end),
  };
}

/** Whether an answer reports an error other than a missing name. */
export function isFailure(answer: Buffer): boolean {
  const code = answer.readUInt8(3) & 0xf;
  return code !== codes.ok && code !== codes.missing;
}

export interface Answer {
  readonly code: number;
  readonly records: readonly DnsRecord[];
  /** Tells the client how long it may remember that there are no records. */
  readonly authority?: DnsRecord;
  /** The addresses of the names in the records. They are sent only if all of them fit. */
  readonly additional?: readonly DnsRecord[];
}

/**
 * @param maxBytes the limit for the answer. Records that do not fit are left out, and the client asks again
 * over TCP.
 */
export function writeAnswer(question: Question, answer: Answer, maxBytes: number): Buffer {
  const authority = answer.authority === undefined ? [] : [writeRecord(answer.authority)];
  const extension = question.hasExtension ? [writeExtension(answer.code)] : [];
  const written = answer.records.map(writeRecord);
  const fixed = [question.bytes, ...authority, ...extension].reduce(
    (sum, part) => sum + part.length,
    headerBytes,
  );
  let size = fixed;
  const fitting = written.findIndex((record) => {
    size += record.length;
    return size > maxBytes;
  });
  const records = fitting < 0 ? written : written.slice(0, fitting);
  const isCut = records.length < written.length;
  const addresses = (answer.additional ?? []).map(writeRecord);
  const hasRoom = addresses.reduce((sum, { length }) => sum + length, size) <= maxBytes;
  const additional = [...(hasRoom ? addresses : []), ...extension];
  const header = Buffer.alloc(headerBytes);
  header.writeUInt16BE(question.id, 0);
  // The flags mean: an authoritative answer, perhaps truncated, and recursion is available.
  header.writeUInt8(0x84 | (isCut ? 2 : 0) | (question.wantsRecursion ? 1 : 0), 2);
  header.writeUInt8(0x80 | (answer.code & 0xf), 3);
  for (const [index, count] of [1, records.length, authority.length, additional.length].entries())
    header.writeUInt16BE(count, 4 + index * 2);
  return Buffer.concat([header, question.bytes, ...records, ...authority, ...additional]);
}

/** Writes a question that asks for recursion. */
export function writeQuestion(name: string, type: number): Buffer {
  const [header, end] = [Buffer.alloc(headerBytes), Buffer.alloc(4)];
  header.writeUInt8(1, 2);
  header.writeUInt16BE(1, 4);
  end.writeUInt16BE(type, 0);
  end.writeUInt16BE(internetClass, 2);
  return Buffer.concat([header, writeName(name), end]);
}

/** Writes an answer without a question, for a message that could not be read. */
export function writeError(message: Buffer, code: number): Buffer {
  const header = Buffer.alloc(headerBytes);
  message.copy(header, 0, 0, 2);
  header.writeUInt8(0x80 | (message.readUInt8(2) & 0x79), 2);
  header.writeUInt8(code, 3);
  return header;
}

function writeRecord({ name, type, ttlSeconds, data }: DnsRecord): Buffer {
  const fixed = Buffer.alloc(10);
  fixed.writeUInt16BE(type, 0);
  fixed.writeUInt16BE(internetClass, 2);
  fixed.writeUInt32BE(ttlSeconds, 4);
  fixed.writeUInt16BE(data.length, 8);
  return Buffer.concat([name === '' ? questionPointer : writeName(name), fixed, data]);
}

/** The header has only four bits for the code. The higher bits are in this record. */
function writeExtension(code: number): Buffer {
  const extension = Buffer.alloc(11);
  extension.writeUInt16BE(extensionType, 1);
  extension.writeUInt16BE(maxUdpBytes, 3);
  extension.writeUInt8(code >> 4, 5);
  return extension;
}

export function writeName(name: string): Buffer {
  const labels = name.split('.').filter((label) => label !== '');
  return Buffer.concat([
    ...labels.flatMap((label) => {
      const text = Buffer.from(label, 'latin1').subarray(0, 63);
      return [Buffer.from([text.length]), text];
    }),
    Buffer.from([0]),
  ]);
}

/** Returns the address as 4 or 16 bytes. The address must be valid. */
export function writeAddress(address: string): Buffer {
  if (isIPv4(address)) return Buffer.from(address.split('.').map(Number));
  const { family, bits } = readAddress(address)!;
  return Buffer.from(bits.toString(16).padStart(family === 4 ? 8 : 32, '0'), 'hex');
}

export function writeService(port: number, target: string): Buffer {
  const fixed = Buffer.alloc(6);
  // All targets have the same priority (0) and weight.
  fixed.writeUInt16BE(100, 2);
  fixed.writeUInt16BE(port, 4);
  return Buffer.concat([fixed, writeName(target)]);
}

export function writeText(text: string): Buffer {
  return Buffer.concat([Buffer.from([text.length]), Buffer.from(text, 'latin1')]);
}
