/**
 * The index of a channel, such as `stable.json`: the published versions of each image. Pure.
 *
 * Unknown fields are ignored, so that later versions can add some.
 */

import * as z from 'zod';
import { protocolOf } from '../../../base/previous-version.ts';
import { FleetError } from './fleet-error.ts';
import type { RootContent } from './root-document.ts';
import { countSigners, readContent, type SignedDocument } from './signed-document.ts';
import { audienceSchema, waveRolloutSchema } from './wave-rollout.ts';

const word = z.string().regex(/^[0-9A-Za-z][0-9A-Za-z._~-]{0,63}$/);
export const channelSchema = z
  .string()
  .regex(
    /^[a-z][a-z0-9-]{0,31}$/,
    'must begin with a letter, and have 1 to 32 lower-case letters, digits and hyphens',
  );

const fileSchema = z.object({
  /** Relative to the directory of the index. */
  path: z.string().regex(/^files\/[0-9a-f]{64}\.(update|patch)$/),
  sizeBytes: z
    .int()
    .min(1)
    .max(2 ** 40),
  sha256: z.string().regex(/^[0-9a-f]{64}$/),
});
export type FileEntry = z.infer<typeof fileSchema>;

/**
 * A site whose protocol is below this number takes the newest entry of `versions`, whatever its protocol.
 * Such a site can stay offline for years, so this number is a part of the format, and never changes.
 */
const lastListedProtocol = 2;

export const maxVersions = 5_000;

const versionSchema = z.object({
  name: word,
  architecture: word,
  target: word,
  version: word,
  /** The protocol of the version's Trivet (`base/protocol.ts`). Read it with `protocolOf`. */
  protocol: z.int().min(1).optional(),
  file: fileSchema,
  /** The fingerprint of the update key that a machine needs for this version. Left out for a plain update. */
  encryptedFor: z.string().optional(),
  /** The fingerprint of the update key that a machine has after it has installed this version. */
  keyFingerprint: z.string().optional(),
  /** The fraction of all clusters that may install this version, from 0 to 1. It allows staged rollouts. */
  share: z.number().min(0).max(1).default(1),
  /**
   * Replaces `share`. With labels or canaries that is 0, so that a version that ignores them installs
   * nothing.
   */
  audience: audienceSchema.optional(),
  /** Patches, which are smaller than `file`. Each is for machines that run the version `fromVersion`. */
  patches: z
    .array(fileSchema.extend({ fromVersion: word, fromRootHash: z.string().regex(/^[0-9a-f]{64}$/) }))
    .max(20)
    .default([]),
});
export type VersionEntry = z.infer<typeof versionSchema>;

const storedSchema = z.object({
  format: z.literal('trivet-index-1'),
  channel: channelSchema,
  /** The index's serial number. It grows with every change. */
  number: z.int().min(1),
  /**
   * When the index was signed. This is informational only: machines ignore it, because their clocks can be
   * wrong.
   */
  date: z.iso.datetime(),
  /** No cluster begins an update while this is true. */
  paused: z.boolean().default(false),
  /** Versions that no machine installs any more. */
  withdrawn: z.array(word).max(1_000).default([]),
  versions: z.array(versionSchema).max(maxVersions),
  /**
   * Encrypted versions have their own list. A machine that knows no encryption then chooses the plain version
   * that brings the key, and not the newest one, which it would refuse for ever.
   */
  encryptedVersions: z.array(versionSchema).max(maxVersions).default([]),
  /** The versions that a site must not see unless it respects `protocol`. */
  laterVersions: z.array(versionSchema).max(maxVersions).default([]),
  /** The state of `trivet fleet rollout`. Machines do not use it, so an unknown form must not stop them. */
  rollouts: z.array(waveRolloutSchema).optional().catch(undefined),
});
/** Reads an index into one list of versions. */
export const indexSchema = storedSchema.transform(({ encryptedVersions, laterVersions, ...index }) => ({
  ...index,
  versions: [...index.versions, ...encryptedVersions, ...laterVersions],
}));
export type ChannelIndex = z.infer<typeof indexSchema>;
/** The form in which a new index is written. */
export type NewChannelIndex = z.input<typeof indexSchema>;

export function storedIndex(index: ChannelIndex): NewChannelIndex {
  const isLater = (entry: VersionEntry): boolean => protocolOf(entry) > lastListedProtocol;
  const listed = index.versions.filter((entry) => !isLater(entry));
  return {
    ...index,
    versions: listed.filter(({ encryptedFor }) => encryptedFor === undefined),
    encryptedVersions: listed.filter(({ encryptedFor }) => encryptedFor !== undefined),
    laterVersions: index.versions.filter(isLater),
  };
}

export function indexPath(channel: string): string {
  return `${channel}.json`;
}

/**
 * Checks the signature of an index and reads it.
 * @throws `FleetError`
 */
export function readIndex(root: RootContent, document: SignedDocument, channel: string): ChannelIndex {
  const name = indexPath(channel);
  if (countSigners(document, root.index.keys) === 0)
    throw new FleetError(
      `${name} is not signed with an index key of this source. Publish it again with the right keys (trivet publish).`,
    );
  const index = readContent(document, indexSchema, name);
  if (index.channel !== channel)
    throw new FleetError(`${name} is the index of the channel ${index.channel}: publish the channel again.`);
  return index;
}
