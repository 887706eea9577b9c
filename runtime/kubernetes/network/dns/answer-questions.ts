/** Answers DNS questions about the cluster's own names, and forwards all others. */

import { decode, encode, type Answer as ReadRecord } from 'dns-packet';
import { type ClusterNames, type Found, findName, findNameFor } from './cluster-names.ts';
import {
  type Answer,
  codes,
  type DnsRecord,
  type Question,
  readQuestion,
  recordTypes,
  writeAnswer,
  writeError,
  writeName,
  writeQuestion,
} from './message.ts';
import type { Upstream } from './upstream.ts';
import { startOfAuthority, ttlSeconds } from './zone.ts';

/**
 * Returns null if the message must not be answered.
 * @param client the address of the sender
 */
export type AnswerQuestion = (message: Buffer, isTcp: boolean, client?: string) => Promise<Buffer | null>;

const failure: Answer = { code: codes.failed, records: [] };
const maxTcpBytes = 0xffff;
/** A Service can be an alias of another Service. A longer chain of aliases is probably a loop. */
const maxAliases = 8;

/** @param isInternal whether a client gets only the cluster's own names */
export function answerFrom(
  cluster: ClusterNames,
  servers: Upstream,
  isInternal: (client: string) => Promise<boolean> = async () => false,
): AnswerQuestion {
  return async (message, isTcp, client = '') => {
    const upstream: Upstream = {
      ask: async (...words) => ((await isInternal(client)) ? deny(words[0]) : await servers.ask(...words)),
    };
    const question = readQuestion(message);
    if (question === null) return null;
    if (typeof question === 'number') return writeError(message, question);
    const found = findNameFor(client, question.name, question.type, cluster);
    const maxBytes = isTcp ? maxTcpBytes : question.maxBytes;
    const write = (answer: Answer): Buffer => writeAnswer(question, answer, maxBytes);
    if (question.extensionVersion !== 0) return write({ code: codes.badVersion, records: [] });
    if (found.kind === 'foreign') {
      const outside = await upstream.ask(message, isTcp);
      const isKnown = outside !== null && (outside.readUInt16BE(2) & 0xf) === codes.ok;
      if (!isKnown && found.fallback) return write({ code: codes.ok, records: found.fallback });
      return outside ?? write(failure);
    }
    if (!question.isInternet) return write({ code: codes.refused, records: [] });
    if (found.kind !== 'alias') return write(answerOf(found));
    return write(await followAlias(question, found.target, cluster, upstream));
  };
}

/** Says that the name does not exist. After any other error, a resolver would give up its search list. */
function deny(message: Buffer): Buffer | null {
  const question = readQuestion(message);
  if (question === null || typeof question === 'number') return null;
  return writeAnswer(question, { code: codes.missing, records: [] }, question.maxBytes);
}

function answerOf(found: Exclude<Found, { kind: 'alias' | 'foreign' }>): Answer {
  if (found.kind === 'records' && found.records.length > 0)
    return { code: codes.ok, records: shuffled(found.records), additional: found.additional ?? [] };
  return {
    code: found.kind === 'missing' ? codes.missing : codes.ok,
    records: [],
    authority: startOfAuthority,
  };
}

/** Many clients use only the first record. A random order spreads these clients over all endpoints. */
function shuffled(records: readonly DnsRecord[]): readonly DnsRecord[] {
  return records
    .map((record) => ({ record, rank: Math.random() }))
    .sort((one, other) => one.rank - other.rank)
    .map(({ record }) => record);
}

/** Answers with the alias and the records of its target, because clients expect both. */
async function followAlias(
  { type }: Question,
  first: string,
  cluster: ClusterNames,
  upstream: Upstream,
): Promise<Answer> {
  const records: DnsRecord[] = [];
  let name = '';
  let target = first;
  while (records.length < maxAliases) {
    records.push({ name, type: recordTypes.CNAME, ttlSeconds, data: writeName(target) });
    if (type === recordTypes.CNAME) return { code: codes.ok, records };
    const found = findName(target, type, cluster);
    if (found.kind === 'foreign') {
      const outside = await askOutside(target, type, upstream);
      const own = outside.code !== codes.ok && found.fallback?.map((record) => ({ ...record, name: target }));
      if (own) return { code: codes.ok, records: [...records, ...own] };
      return { ...outside, records: [...records, ...outside.records] };
    }
    if (found.kind !== 'alias') {
      const own = answerOf(found);
      const named = own.records.map((record) => ({ ...record, name: target }));
      return { ...own, records: [...records, ...named] };
    }
    name = target;
    target = found.target;
  }
  return failure;
}

/** Asks for a name outside of the cluster. The other server's code is kept, so clients can tell an outage. */
async function askOutside(name: string, type: number, upstream: Upstream): Promise<Answer> {
  const message = await upstream.ask(writeQuestion(name, type), true);
  if (message === null) return failure;
  try {
    const { flags = 0, answers = [], authorities = [] } = decode(message);
    const start = authorities.find((record) => record.type === 'SOA');
    return {
      code: flags & 0xf,
      records: answers.map(copyRecord),
      ...(start && { authority: copyRecord(start) }),
    };
  } catch {
    return failure;
  }
}

/** Encodes a record of any type again, because names in its data can point into the original message. */
function copyRecord(record: ReadRecord): DnsRecord {
  // Skip the header and the empty name. Type, class, time to live, length and data follow.
  const bytes = encode({ answers: [{ ...record, name: '.' }] }).subarray(13);
  return {
    name: record.name,
    type: bytes.readUInt16BE(0),
    ttlSeconds: bytes.readUInt32BE(4),
    data: bytes.subarray(10),
  };
}
