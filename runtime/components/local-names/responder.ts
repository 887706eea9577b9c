/** Answers multicast DNS questions for host names on one link (RFC 6762). The caller owns the socket. */
import { isDeepStrictEqual } from 'node:util';
import { type Answer, AUTHORITATIVE_ANSWER, decode, encode, type Packet } from 'dns-packet';
import type { Clock } from '../../base/clock.ts';
import type { LocalName } from './plan-names.ts';

type Send = (bytes: Uint8Array) => void;

export type NameOwner = 'cluster' | 'device' | null;

interface Entry {
  readonly value: LocalName;
  /** How many probes and announcements were sent. */
  steps: number;
  sentMilliseconds: number;
  /** The address of another device that has this name. */
  rival: { readonly address: string; readonly untilMilliseconds: number } | null;
}

const [probes, announcements] = [2, 2];
const ttlSeconds = { unique: 120, shared: 10, oneShot: 10 };
/** After this time, the name of a rival is probed again. */
const rivalMilliseconds = 60_000;

export class Responder {
  readonly #entries = new Map<string, Entry>();
  readonly #send: Send;
  readonly #clock: Clock;

  constructor(send: Send, clock: Clock) {
    this.#send = send;
    this.#clock = clock;
  }

  /** Call this once a second. Probes and announces new names, and withdraws old ones. */
  tick(names: ReadonlyMap<string, LocalName>): void {
    for (const [name, entry] of this.#entries) {
      if (isDeepStrictEqual(names.get(name), entry.value)) continue;
      if (isAnswered(entry)) this.#send(response({ answers: addressRecords(name, entry.value, 0, false) }));
      this.#entries.delete(name);
    }
    for (const [name, value] of names) {
      const entry = this.#entries.get(name) ?? {
        value,
        steps: 0,
        sentMilliseconds: Number.NEGATIVE_INFINITY,
        rival: null,
      };
      this.#entries.set(name, entry);
      if (entry.steps >= probes + announcements || this.#clock.now() < (entry.rival?.untilMilliseconds ?? 0))
        continue;
      entry.steps += 1;
      if (isHeld(entry)) this.#announce(name, entry);
      else this.#send(encode({ questions: [{ name, type: 'A' }] }));
    }
  }

  /** @param reply sends to the asker alone; null unless it is a plain DNS client, as on Android (6.7) */
  receive(bytes: Uint8Array, isFromMember: boolean, reply: Send | null): void {
    const { type, id, questions = [], answers = [] } = read(bytes);
    if (type === 'response') {
      if (!isFromMember && reply === null) for (const answer of answers) this.#noteRival(answer);
      return;
    }
    for (const question of reply === null ? questions : questions.slice(0, 1)) {
      const name = question.name.toLowerCase();
      const entry = this.#entries.get(name);
      if (entry === undefined || !isAnswered(entry)) continue;
      const found = ['A', 'ANY'].includes(question.type)
        ? addressRecords(name, entry.value, ttlSeconds.oneShot, false)
        : [];
      if (reply !== null) reply(response({ id, questions: [question], answers: found }));
      else if (this.#clock.now() - entry.sentMilliseconds >= 1_000) this.#announce(name, entry);
    }
  }

  /** Tells who has the name on this link. Null while that is not known. */
  ownerOf(name: string): NameOwner {
    const entry = this.#entries.get(name);
    if (entry?.rival) return 'device';
    return entry && isHeld(entry) ? 'cluster' : null;
  }

  warnings(): readonly string[] {
    return [...this.#entries].flatMap(([name, { rival }]) =>
      rival
        ? `The name ${name} belongs to the device at ${rival.address}, so the cluster does not answer for it. Rename one of them.`
        : [],
    );
  }

  #noteRival(answer: Answer): void {
    const entry = this.#entries.get(answer.name.toLowerCase());
    if (
      entry === undefined ||
      answer.type !== 'A' ||
      answer.ttl === 0 ||
      entry.value.addresses.includes(answer.data)
    )
      return;
    entry.rival = { address: answer.data, untilMilliseconds: this.#clock.now() + rivalMilliseconds };
    entry.steps = 0;
  }

  #announce(name: string, entry: Entry): void {
    entry.rival = null;
    if (!isAnswered(entry)) return;
    const { isShared } = entry.value;
    const ttl = isShared ? ttlSeconds.shared : ttlSeconds.unique;
    // Without this record, clients wait seconds for an IPv6 address (6.1).
    const onlyA: Answer = { name, type: 'NSEC', ttl, data: { nextDomain: name, rrtypes: ['A'] } };
    this.#send(
      response({ answers: addressRecords(name, entry.value, ttl, !isShared), additionals: [onlyA] }),
    );
    entry.sentMilliseconds = this.#clock.now();
  }
}

function isHeld({ steps }: Entry): boolean {
  return steps > probes;
}

/** A name without addresses is only probed: other nodes answer for it. */
function isAnswered(entry: Entry): boolean {
  return isHeld(entry) && entry.value.addresses.length > 0;
}

function addressRecords(name: string, { addresses }: LocalName, ttl: number, flush: boolean): Answer[] {
  return addresses.map((data) => ({ name, type: 'A', ttl, flush, data }));
}

function response(packet: Packet): Uint8Array {
  return encode({ ...packet, type: 'response', flags: AUTHORITATIVE_ANSWER });
}

function read(bytes: Uint8Array): Packet {
  try {
    return decode(Buffer.from(bytes));
  } catch {
    return {};
  }
}
