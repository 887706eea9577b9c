/**
 * Forwards DNS questions about names outside the cluster to the machine's name servers. Answers are cached
 * while they are valid. If several clients ask the same question at the same time, it is sent only once.
 */
import type { Clock } from '../../../base/clock.ts';
import { Failover } from './failover.ts';
import type { NameServer } from './machine-dns.ts';
import { extensionType, headerBytes, isFailure } from './message.ts';

export interface Upstream {
  /** @returns the answer with the id of the question; null if no server answers */
  readonly ask: (question: Buffer, isTcp: boolean) => Promise<Buffer | null>;
}

interface Remembered {
  readonly answer: Buffer;
  readonly times: readonly number[];
  readonly receivedMilliseconds: number;
  readonly validSeconds: number;
}

const maxCachedSeconds = 30;
/** The limit for the memory of cached answers. Above it, the oldest answers are dropped. */
const maxRememberedBytes = 8 * 1024 * 1024;
/** The estimated memory of a cache entry without its question and answer. */
const entryBytes = 640;
/**
 * Maximum number of questions that wait for an answer. Each of them needs sockets. Further questions get no
 * answer.
 */
const maxWaiting = 1_000;

export function openUpstream(
  servers: () => readonly NameServer[],
  clock: Pick<Clock, 'now' | 'after'>,
): Upstream {
  const remembered = new Map<string, Remembered>();
  const waiting = new Map<string, Promise<Remembered | null>>();
  const failover = new Failover(servers, clock);
  let rememberedBytes = 0;
  const forget = (key: string, entry: Remembered): void => {
    remembered.delete(key);
    rememberedBytes -= sizeOf(key, entry);
  };
  const remember = (key: string, entry: Remembered): void => {
    remembered.set(key, entry);
    rememberedBytes += sizeOf(key, entry);
    for (const oldest of remembered) {
      if (rememberedBytes <= maxRememberedBytes) return;
      forget(...oldest);
    }
  };
  const recall = (key: string): Remembered | null => {
    const found = remembered.get(key);
    if (found === undefined) return null;
    if (clock.now() - found.receivedMilliseconds < found.validSeconds * 1000) return found;
    forget(key, found);
    return null;
  };
  const fetch = async (question: Buffer, isTcp: boolean, key: string): Promise<Remembered | null> => {
    const answer = await failover.ask(question, isTcp);
    const times = answer === null ? null : findTimes(answer);
    if (answer === null || times === null) return null;
    const validSeconds = isFailure(answer) ? 0 : Math.min(minTime(answer, times), maxCachedSeconds);
    const received = { answer, times, receivedMilliseconds: clock.now(), validSeconds };
    if (validSeconds > 0) remember(key, received);
    return received;
  };
  const ask: Upstream['ask'] = async (question, isTcp) => {
    // The key is the question without its id, because equal questions have different ids.
    const key = `${isTcp} ${question.toString('latin1', 2)}`;
    let found: Remembered | null | Promise<Remembered | null> | undefined = recall(key) ?? waiting.get(key);
    if (found === undefined) {
      if (waiting.size >= maxWaiting) return null;
      found = fetch(question, isTcp, key).finally(() => waiting.delete(key));
      waiting.set(key, found);
    }
    const result = await found;
    if (result === null) return null;
    const seconds = Math.floor((clock.now() - result.receivedMilliseconds) / 1000);
    return agedCopy(result.answer, result.times, question.readUInt16BE(0), seconds);
  };
  return {
    ask: async (question, isTcp) => {
      // Ask over UDP first, because the name servers in many routers do not support TCP. Use TCP only if the
      // answer was truncated.
      const answer = await ask(question, false);
      return isTcp && answer !== null && isCut(answer) ? ask(question, true) : answer;
    },
  };
}

function sizeOf(key: string, { answer, times }: Remembered): number {
  return entryBytes + key.length + answer.length + 8 * times.length;
}

function isCut(answer: Buffer): boolean {
  return (answer.readUInt8(2) & 2) !== 0;
}

/**
 * Reads and lowers the TTLs of an answer: the times for which its records are valid. Pure. Returns the
 * offsets of all TTLs in an answer. Null if the answer is damaged.
 */
export function findTimes(message: Buffer): readonly number[] | null {
  try {
    let at = headerBytes;
    for (let left = message.readUInt16BE(4); left > 0; left -= 1) at = skipName(message, at) + 4;
    const positions: number[] = [];
    const records = message.readUInt16BE(6) + message.readUInt16BE(8) + message.readUInt16BE(10);
    for (let left = records; left > 0; left -= 1) {
      at = skipName(message, at);
      // The EDNS record has flags in this field instead of a TTL.
      if (message.readUInt16BE(at) !== extensionType) positions.push(at + 4);
      at += 10 + message.readUInt16BE(at + 8);
    }
    return at <= message.length ? positions : null;
  } catch (error) {
    if (error instanceof RangeError) return null;
    throw error;
  }
}

/** Returns the shortest TTL in seconds; 0 if the answer has no records. */
function minTime(message: Buffer, positions: readonly number[]): number {
  return positions.length === 0
    ? 0
    : Math.min(...positions.map((position) => message.readUInt32BE(position)));
}

/** Returns a copy of the answer with another id, and with TTLs that are lowered by `seconds`. */
export function agedCopy(message: Buffer, positions: readonly number[], id: number, seconds: number): Buffer {
  const copy = Buffer.from(message);
  copy.writeUInt16BE(id, 0);
  for (const position of positions)
    copy.writeUInt32BE(Math.max(0, copy.readUInt32BE(position) - seconds), position);
  return copy;
}

function skipName(message: Buffer, start: number): number {
  let at = start;
  for (;;) {
    const length = message.readUInt8(at);
    if (length >= 0xc0) return at + 2;
    at += 1 + length;
    if (length === 0) return at;
  }
}
