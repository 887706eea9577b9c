/**
 * Decides who may sign a site's orders. A chain of roots leads from the fleet key that a site knows to the
 * current one, as in TUF. That key signs the numbered list of people. Pure.
 */
import { verify } from 'node:crypto';
import * as z from 'zod';
import {
  publicKeySchema,
  type SignedDocument,
  signedDocumentSchema,
} from '../../../machine/updates/source/signed-document.ts';
import { sitePattern } from '../declaration.ts';
import { readPreface } from './envelope.ts';
import { readerSchema, verifyingKey } from './keys.ts';
import { owner, roles, type Signer } from './roles.ts';

/** A request has a copy of its key for each person, and must fit into 4 KiB. */
export const maxPeople = 32;
/** Each fleet key signs fewer lists than this. */
export const maxLists = 2 ** 16;

const rootSchema = z.object({
  type: z.literal('fleet root'),
  generation: z.int(),
  fleetKey: publicKeySchema,
  /** Only this key can sign the next root. */
  recoveryKey: publicKeySchema,
});

export const personSchema = z.object({
  name: z.string().regex(sitePattern),
  /** A role of a later version must not make a site miss a withdrawal in the same list. */
  role: z.enum(roles).exclude(['owner']).catch('viewer'),
  signingKey: publicKeySchema,
  readerKey: readerSchema,
});
export type Person = z.infer<typeof personSchema>;

const listSchema = z.object({
  type: z.literal('fleet people'),
  number: z.int().min(1).lt(maxLists),
  ownerReader: readerSchema,
  /** Readers of reports that have no name, such as `reports.key`. */
  sharedReaders: z.array(readerSchema),
  people: z.array(personSchema),
});
export type PeopleList = z.infer<typeof listSchema>;

export const trustSchema = z.object({
  generation: z.int(),
  fleetKey: publicKeySchema,
  /** Null in a fleet that was made without one. Its first root is signed by the fleet key. */
  recoveryKey: publicKeySchema.nullable(),
  /** The lowest list that counts. A new site knows the number before it has the list. */
  number: z.int(),
  list: listSchema.nullable(),
});
export type Trust = z.infer<typeof trustSchema>;

const prefaceSchema = z.object({
  /** The person's name. Default: the owner. */
  signer: z.string().optional(),
  /** The signer's `serialOf`. */
  serial: z.int().default(0),
  // Only configurations have the following documents.
  roots: z.array(signedDocumentSchema).default([]),
  people: signedDocumentSchema.optional(),
  handover: signedDocumentSchema.optional(),
});
export type Preface = z.infer<typeof prefaceSchema>;

/** Nothing in the result is verified. */
export function prefaceOf(order: Buffer): Preface {
  return prefaceSchema.safeParse(readPreface(order)).data ?? { serial: 0, roots: [] };
}

/** Skips documents that are older than `known`, or are not signed by the right key. */
export function followTrust(known: Trust, { roots, people }: Pick<Preface, 'roots' | 'people'>): Trust {
  let trust = known;
  for (const document of roots.slice(known.generation)) {
    const root = readSigned(document, rootSchema, trust.recoveryKey ?? trust.fleetKey);
    if (root?.generation !== trust.generation + 1) break;
    const { generation, fleetKey, recoveryKey } = root;
    trust = { generation, fleetKey, recoveryKey, number: 0, list: null };
  }
  const list = readSigned(people, listSchema, trust.fleetKey);
  // A root counts only with its list. Otherwise the bucket could leave a site without readers.
  return list === null ? known : laterTrust(known, { ...trust, number: list.number, list });
}

export function laterTrust(first: Trust, second: Trust): Trust {
  const lead = serialOf(second) - serialOf(first);
  return lead > 0 || (lead === 0 && first.list === null && second.list !== null) ? second : first;
}

/** Orders all lists of a fleet. It is 0 before the first one. */
export function serialOf({ generation, number }: Trust): number {
  return generation * maxLists + number;
}

/**
 * The limit for revisions and request numbers. It starts at the year 2242 in seconds, and rises with each
 * list. So a person who has used up all numbers loses that hold when withdrawn.
 */
export function maxOrderNumber(serial: number): number {
  return 2 ** 33 + serial * 2 ** 20;
}

/** The revision of a configuration, or the number of a request. */
export function numberOf(order: unknown): number {
  const { revision, number } = order as { readonly revision?: number; readonly number?: number };
  return revision ?? number ?? 0;
}

export function findSigner(trust: Trust, { signer }: Preface): (Signer & { signingKey: string }) | null {
  if (signer === undefined) return { ...owner, signingKey: trust.fleetKey };
  return trust.list?.people.find(({ name }) => name === signer) ?? null;
}

export function reportReadersOf({ sharedReaders, ownerReader, people }: PeopleList): string[] {
  return [...sharedReaders, ownerReader, ...people.map(({ readerKey }) => readerKey)];
}

/** Returns null unless `signer` has signed a document of this form. */
export function readSigned<Content>(
  document: SignedDocument | undefined,
  schema: z.ZodType<Content>,
  signer: string,
): Content | null {
  if (document === undefined) return null;
  const signature = Buffer.from(document.signatures[0]!.signature, 'base64');
  if (!verify(null, Buffer.from(document.signed), verifyingKey(signer), signature)) return null;
  try {
    return schema.parse(JSON.parse(document.signed));
  } catch {
    return null;
  }
}
