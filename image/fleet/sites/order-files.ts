/** Reads and writes the signed files of a site in the bucket, as an operator. */

import { hash } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import type * as z from 'zod';
import { type Bucket, contentOf } from '../../../runtime/components/bucket/bucket.ts';
import { open, openVerified, seal } from '../../../runtime/components/fleet/format/envelope.ts';
import { type Handover, handoverSchema } from '../../../runtime/components/fleet/format/handover.ts';
import { maxFileBytes, pathOf } from '../../../runtime/components/fleet/format/layout.ts';
import { lowestRole, mayDo, type Right } from '../../../runtime/components/fleet/format/roles.ts';
import {
  findSigner,
  followTrust,
  maxOrderNumber,
  numberOf,
  type Preface,
  prefaceOf,
  readSigned,
  serialOf,
  type Trust,
} from '../../../runtime/components/fleet/format/trust.ts';
import { BuildError } from '../../base/build-error.ts';
import { type Fleet, openBucket, type SiteEntry } from './fleet-directory.ts';
import { handoverOf, trustOf } from './keys/fleet-trust.ts';
import { type OwnKey, readOwnKey } from './keys/own-key.ts';

export interface FleetAccess extends OwnKey {
  readonly directory: string;
  readonly fleet: Fleet;
  /** While sites move to another bucket, it finds a site's bucket by the path `FOLDER/SITE.KIND`. */
  readonly bucket: Bucket;
  readonly trust: Trust;
}

type Kind = 'configuration' | 'request';

/** The right that is needed to sign or read each kind. */
const rights = { configuration: 'publish', request: 'debug' } as const;

export async function openAccess(directory: string, fleet: Fleet, key?: OwnKey): Promise<FleetAccess> {
  const trust = trustOf(fleet);
  const own = key ?? readOwnKey(directory, trust);
  return { directory, fleet, trust, ...own, bucket: openBucket(fleet) };
}

/** @throws BuildError */
export function requireRight({ person }: Pick<FleetAccess, 'person'>, right: Right): void {
  if (!mayDo(person, right))
    throw new BuildError(
      'keys',
      `This command needs the role ${lowestRole[right]}, but ${person.name} has the role ${person.role}: ask the fleet’s owner.`,
    );
}

export function sealOrder(access: FleetAccess, kind: Kind, site: SiteEntry, content: object): Buffer {
  const { signer, reader, person, trust, fleet } = access;
  requireRight(access, rights[kind]);
  const colleagues = trust.list?.people.filter((one) => mayDo(one, rights[kind])) ?? [];
  const readers = [
    trust.list?.ownerReader ?? reader.publicKey,
    ...[site, ...(site.keys?.former ?? []), ...colleagues].map(({ readerKey }) => readerKey),
  ];
  const preface = {
    serial: serialOf(trust),
    ...(person.role !== 'owner' && { signer: person.name }),
    ...(kind === 'configuration' && {
      roots: fleet.roots,
      people: fleet.people,
      handover: site.keys?.handover,
    }),
  };
  return seal(content, { kind, site: site.name, signer, readers, preface });
}

/**
 * Resolves with null if the file is missing, has only keys, or is not from a present colleague. Rejects with
 * `DownloadError` or `BuildError`.
 */
export async function readOrder<Content>(
  access: FleetAccess,
  kind: Kind,
  site: SiteEntry,
  schema: z.ZodType<Content>,
): Promise<Content | null> {
  requireRight(access, rights[kind]);
  const { file } = await downloadOrder(access, kind, site);
  if (file === null) return null;
  refuseOlderKeys(access, site, file);
  const content = openOrder(access, kind, site, file, schema);
  return content === null || numberOf(content) === 0 ? null : content;
}

export async function downloadOrder({ bucket }: FleetAccess, kind: Kind, { name }: SiteEntry) {
  const answer = await bucket.send({ method: 'GET', path: pathOf(kind, name), maxBytes: maxFileBytes[kind] });
  return { answer, file: answer.status === 404 || answer.body === null ? null : contentOf(answer) };
}

/** Returns null for a file that cannot be opened or trusted. */
export function openOrder<Content>(
  { trust, reader }: FleetAccess,
  kind: Kind,
  { name, keys }: SiteEntry,
  file: Buffer,
  schema: z.ZodType<Content>,
): Content | null {
  const signer = findSigner(trust, prefaceOf(file));
  const subject = { kind, site: name, reader };
  try {
    if (keys?.vouched && keys.vouched === hash('sha256', file)) return openVerified(file, schema, subject);
    if (signer === null || !mayDo(signer, rights[kind])) return null;
    const content = open(file, schema, { ...subject, signer: signer.signingKey });
    return numberOf(content) > maxOrderNumber(serialOf(trust)) ? null : content;
  } catch {
    return null;
  }
}

/** The documents in a file's preface. Each depends on those after it. */
export type KeyDocument = 'handover' | 'people' | 'root';

/**
 * An outdated `fleet.json` would encrypt for a withdrawn person or a stolen key.
 * @param replaced the documents that may be newer in the bucket
 * @throws BuildError
 */
export function refuseOlderKeys(
  access: FleetAccess,
  site: SiteEntry,
  file: Buffer,
  replaced: readonly KeyDocument[] = [],
): void {
  const newer = findNewerDocument(access, site, prefaceOf(file));
  if (newer !== null && !replaced.includes(newer))
    throw new BuildError(
      'keys',
      `The bucket has newer keys or people for ${site.name} than your fleet.json: get the current one, for example with git pull. If it is lost, see docs/fleet-keys.md.`,
    );
}

function findNewerDocument(
  { fleet, trust }: FleetAccess,
  site: SiteEntry,
  preface: Preface,
): KeyDocument | null {
  if (preface.people?.signed !== fleet.people?.signed) {
    // Another list with our number counts too, because a site that has it would ignore ours.
    const { generation, list } = followTrust({ ...trust, list: null }, preface);
    if (list !== null) return generation > trust.generation ? 'root' : 'people';
  }
  if (preface.handover?.signed === site.keys?.handover?.signed) return null;
  const published = publishedHandover({ trust }, site, preface);
  return published && !supersedes(handoverOf(fleet, site), published) ? 'handover' : null;
}

export function publishedHandover(
  { trust }: Pick<FleetAccess, 'trust'>,
  site: SiteEntry,
  preface: Preface,
): Handover | null {
  const handover = readSigned(preface.handover, handoverSchema, trust.fleetKey);
  return handover?.origin === (site.keys?.origin ?? site.signingKey) ? handover : null;
}

/** A higher number alone proves nothing, because each checkout takes its numbers from its own clock. */
function supersedes(own: Handover | null, other: Handover): boolean {
  if (own === null || own.number <= other.number) return isDeepStrictEqual(own, other);
  // A key that is delivered by hand replaces all parts.
  if (!own.seed && !own.access) return true;
  const covers = (ours?: { number: number }, theirs?: { number: number }) =>
    !theirs || (ours?.number ?? 0) > theirs.number || isDeepStrictEqual(ours, theirs);
  return (
    covers(own.seed, other.seed) &&
    covers(own.access?.credential, other.access?.credential) &&
    (!other.access?.bucket || own.access?.bucket !== undefined)
  );
}

/** Whether the site takes its readers from the list of people, and its configuration has the current list. */
export async function followsPeople(access: FleetAccess, site: SiteEntry): Promise<boolean> {
  const { people } = access.fleet;
  if (people === undefined) return false;
  const { file } = await downloadOrder(access, 'configuration', site);
  return file !== null && isDeepStrictEqual(prefaceOf(file).people, people);
}

/** The time in seconds makes the number rise even if the earlier ones are lost or hidden. */
export function nextNumber(earlier: readonly (number | undefined)[]): number {
  return earlier.reduce<number>((next, one = 0) => Math.max(next, one + 1), Math.floor(Date.now() / 1_000));
}
