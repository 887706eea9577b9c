/**
 * Encodes and decodes the packets by which nodes announce the service `_trivet._tcp.local` in multicast DNS
 * (RFC 6762, 6763). Pure. Anybody can send packets, so each one is checked before it is used.
 */
import { isIP } from 'node:net';
import { type Answer, AUTHORITATIVE_ANSWER, decode, encode } from 'dns-packet';
import * as z from 'zod';
import type { NodeId } from '../../raft/types.ts';

const service = '_trivet._tcp.local';
/**
 * Browsers of DNS-SD services, such as avahi-browse, use this name to ask which services exist (RFC 6763, 9).
 */
const serviceList = '_services._dns-sd._udp.local';
/**
 * The time to live of our DNS records. Only other programs use it. Trivet nodes use the times in
 * `candidates.ts`.
 */
const timeToLiveSeconds = 120;
/**
 * Longer packets are ignored. Our own packets have about 300 bytes, and a few hundred more on links with many
 * addresses.
 */
export const packetLimitBytes = 1_472;
/**
 * A packet is ignored if its header claims more records than this, counting all kinds of records. The decoder
 * would reserve memory for all of them.
 */
const maxRecords = 32;
/**
 * Maximum number of addresses of each IP version in an announcement. If the link has more, the others are
 * left out.
 */
const maxAddresses = 8;
const headerBytes = 12;
/**
 * DNS compresses names with pointers, which can form long chains. A packet full of pointers takes
 * milliseconds to decode. Each pointer begins with a byte of at least `pointerByte`. Ordinary names and
 * addresses have few such bytes, so a packet with more than `maxPointerBytes` of them is ignored.
 */
const pointerByte = 0xc0;
const maxPointerBytes = 160;

export interface Announcement {
  readonly id: NodeId;
  readonly clusterName: string;
  readonly port: number;
}

/**
 * The addresses that an announcement contains. DNS-SD browsers need them. Trivet nodes use them only if a
 * reflector has passed the packet on from another link (`chooseHosts`).
 */
export interface LinkAddresses {
  readonly ipv4: readonly string[];
  readonly ipv6: readonly string[];
}

export type HeardPacket =
  /** `known` lists nodes that the asker knows already. They need not answer (RFC 6762, 7.1). */
  | { readonly kind: 'question'; readonly known: readonly NodeId[] }
  /** Asks for the records of one node, or for the list of services if `id` is null. */
  | { readonly kind: 'lookup'; readonly id: NodeId | null }
  | { readonly kind: 'announcement'; readonly announcement: Announcement };

const hostPattern = /^trivet-([0-9a-f]{16})\.local$/i;
const instancePattern = new RegExp(`^([0-9a-f]{16})\\.${service.replaceAll('.', '\\.')}$`);

const srvSchema = z.object({
  type: z.literal('SRV'),
  name: z.string().regex(instancePattern),
  // The minimum excludes farewells, whose time to live is 0.
  ttl: z.int().min(1),
  data: z.object({ port: z.int().min(1).max(65535) }),
});
const txtSchema = z.object({
  type: z.literal('TXT'),
  name: z.string().regex(instancePattern),
  data: z.array(z.instanceof(Uint8Array)).max(16),
});

/** Encodes a question that all other nodes on the link answer. */
export function encodeQuestion(own: NodeId): Uint8Array {
  const known: Answer = { name: service, type: 'PTR', ttl: timeToLiveSeconds, data: `${own}.${service}` };
  return encode({ type: 'query', questions: [{ name: service, type: 'PTR' }], answers: [known] });
}

export function encodeAnnouncement(own: Announcement, addresses: LinkAddresses): Uint8Array {
  return encodeRecords(own, addresses, timeToLiveSeconds);
}

/** Encodes a farewell, after which browsers forget the node at once (RFC 6762, 10.1). */
export function encodeFarewell(own: Announcement, addresses: LinkAddresses): Uint8Array {
  return encodeRecords(own, addresses, 0);
}

/** Encodes the answer for browsers that ask for a list of services. */
export function encodeServiceList(): Uint8Array {
  const answers: Answer[] = [{ name: serviceList, type: 'PTR', ttl: timeToLiveSeconds, data: service }];
  return encode({ type: 'response', flags: AUTHORITATIVE_ANSWER, answers });
}

function encodeRecords(own: Announcement, { ipv4, ipv6 }: LinkAddresses, ttl: number): Uint8Array {
  const instance = `${own.id}.${service}`;
  const target = `trivet-${own.id}.local`;
  // A record with `flush` replaces earlier records of the same name (RFC 6762, 10.2). The PTR record is sent
  // without `flush`, because other nodes have records under the service's name too.
  const flush = true;
  const answers: Answer[] = [
    { name: service, type: 'PTR', ttl, data: instance },
    { name: instance, type: 'SRV', ttl, flush, data: { port: own.port, target } },
    { name: instance, type: 'TXT', ttl, flush, data: [`id=${own.id}`, `cluster=${own.clusterName}`] },
  ];
  const additionals: Answer[] = [
    ...ipv4.slice(0, maxAddresses).map((data): Answer => ({ name: target, type: 'A', ttl, flush, data })),
    ...ipv6.slice(0, maxAddresses).map((data): Answer => ({ name: target, type: 'AAAA', ttl, flush, data })),
  ];
  return encode({ type: 'response', flags: AUTHORITATIVE_ANSWER, answers, additionals });
}

/** Reads a packet from the network; null if it is invalid, or if it has nothing to do with nodes. */
export function readPacket(bytes: Uint8Array): HeardPacket | null {
  const packet = decodePlausible(bytes);
  if (packet === null) return null;
  if (packet.type === 'query') {
    const questions = packet.questions ?? [];
    const asked = questions.some(({ name, type }) => name === service && ['PTR', 'ANY'].includes(type));
    return asked ? { kind: 'question', known: readKnown(packet.answers ?? []) } : readLookup(questions);
  }
  const announcement = readAnnouncement([...(packet.answers ?? []), ...(packet.additionals ?? [])]);
  return announcement && { kind: 'announcement', announcement };
}

/**
 * Returns the addresses that a packet contains for the hosts of nodes (see `hostPattern`). They are needed if
 * a reflector has passed the packet on from another link.
 */
export function readAddresses(bytes: Uint8Array): readonly string[] {
  const packet = decodePlausible(bytes);
  return [...(packet?.answers ?? []), ...(packet?.additionals ?? [])].flatMap((record) => {
    if (record.type !== 'A' && record.type !== 'AAAA') return [];
    return hostPattern.test(record.name) && isIP(record.data) !== 0 ? [record.data] : [];
  });
}

type Packet = ReturnType<typeof decode>;

/** Returns null if the packet is damaged, or would take long to decode. */
export function decodePlausible(bytes: Uint8Array): Packet | null {
  if (!isPlausible(bytes)) return null;
  try {
    return decode(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength));
  } catch {
    return null;
  }
}

/**
 * Reads a question about one node or about the list of services. DNS-SD browsers ask for a node's port, text
 * and addresses one by one.
 */
function readLookup(questions: NonNullable<Packet['questions']>): HeardPacket | null {
  for (const { name, type } of questions) {
    if (name === serviceList && ['PTR', 'ANY'].includes(type)) return { kind: 'lookup', id: null };
    const isInstance = ['SRV', 'TXT', 'ANY'].includes(type);
    const isHost = ['A', 'AAAA', 'ANY'].includes(type);
    const id = (isInstance && instancePattern.exec(name)?.[1]) || (isHost && hostPattern.exec(name)?.[1]);
    if (id) return { kind: 'lookup', id: id.toLowerCase() as NodeId };
  }
  return null;
}

/** Accepts a question or an answer (operation code 0) of a sensible size. */
function isPlausible(bytes: Uint8Array): boolean {
  if (bytes.length < headerBytes || bytes.length > packetLimitBytes) return false;
  const header = new DataView(bytes.buffer, bytes.byteOffset, headerBytes);
  const records = [4, 6, 8, 10].reduce((sum, offset) => sum + header.getUint16(offset), 0);
  const pointers = bytes.reduce((count, byte) => (byte >= pointerByte ? count + 1 : count), 0);
  return (header.getUint8(2) & 0x78) === 0 && records <= maxRecords && pointers <= maxPointerBytes;
}

function readKnown(records: readonly Answer[]): NodeId[] {
  return records.flatMap((record) => {
    const id = record.type === 'PTR' ? instancePattern.exec(record.data)?.[1] : undefined;
    return id === undefined ? [] : [id as NodeId];
  });
}

function readAnnouncement(records: readonly unknown[]): Announcement | null {
  const srv = firstOf(srvSchema, records);
  const txt = firstOf(txtSchema, records);
  if (srv === null || txt === null || srv.name !== txt.name) return null;
  const fields = readFields(txt.data);
  const id = instancePattern.exec(srv.name)?.[1];
  const clusterName = fields.get('cluster');
  if (id === undefined || fields.get('id') !== id || clusterName === undefined) return null;
  return { id: id as NodeId, clusterName, port: srv.data.port };
}

function firstOf<Schema extends z.ZodType>(
  schema: Schema,
  records: readonly unknown[],
): z.infer<Schema> | null {
  for (const record of records) {
    const parsed = schema.safeParse(record);
    if (parsed.success) return parsed.data;
  }
  return null;
}

/** Reads `key=value` texts. If a key occurs twice, the first one counts (RFC 6763, 6.4). */
function readFields(parts: readonly Uint8Array[]): ReadonlyMap<string, string> {
  const fields = new Map<string, string>();
  for (const part of parts) {
    const text = Buffer.from(part).toString('utf8');
    const at = text.indexOf('=');
    if (at > 0 && !fields.has(text.slice(0, at))) fields.set(text.slice(0, at), text.slice(at + 1));
  }
  return fields;
}
