/** Decides what the next index of a channel contains. Pure. */

import { protocolOf } from '../../../runtime/base/previous-version.ts';
import { compareVersions } from '../../../runtime/base/version-order.ts';
import type { ChannelIndex, VersionEntry } from '../../../runtime/machine/updates/source/channel-index.ts';
import type { WaveRollout } from '../../../runtime/machine/updates/source/wave-rollout.ts';

/** The changes that the user requests, apart from new versions. Null leaves a value as it is. */
export interface IndexOptions {
  /** The fraction of all clusters that may install a version, from 0 to 1 (the version's "share"). */
  readonly share: number | null;
  readonly paused: boolean | null;
  readonly withdraw: readonly string[];
  /** Keep only the newest versions. */
  readonly prune: boolean;
}

export const noIndexOptions: IndexOptions = { share: null, paused: null, withdraw: [], prune: false };

/** The fields that identify an image. Machines install only updates for their own image. */
export type Image = Pick<VersionEntry, 'name' | 'architecture' | 'target'>;

/** The number of versions of each image that `prune` keeps. */
export const keptVersions = 5;
/** An index can name at most this many withdrawn versions. Above this limit, the oldest ones are dropped. */
const maxWithdrawn = 1_000;

/** The index of a channel without versions. It is never published itself, so its number is 0. */
export function emptyIndex(channel: string): ChannelIndex {
  return {
    format: 'trivet-index-1',
    channel,
    number: 0,
    date: '1970-01-01T00:00:00Z',
    paused: false,
    withdrawn: [],
    versions: [],
  };
}

/**
 * Returns the next index.
 * @param entries new versions, and published versions that the user names again
 */
export function changeIndex(
  index: ChannelIndex,
  entries: readonly VersionEntry[],
  options: IndexOptions,
  now: Date,
): ChannelIndex {
  const others = index.versions.filter((one) => !entries.some((entry) => isSameVersion(one, entry)));
  const withdrawn = [...new Set([...index.withdrawn, ...options.withdraw])].slice(-maxWithdrawn);
  const byHand = options.share === null ? [] : entries.map(({ version }) => version);
  const all = [...others, ...entries].map((entry) =>
    byHand.includes(entry.version) ? withoutAudience(entry) : entry,
  );
  const versions = options.prune ? keepNewest(all, withdrawn) : all;
  const rollouts = index.rollouts
    ?.filter((rollout) => versions.some(({ version }) => version === rollout.version))
    .map((rollout) => (byHand.includes(rollout.version) ? overrule(rollout, options.share) : rollout));
  return {
    ...index,
    number: nextNumber(index.number, now),
    date: now.toISOString(),
    paused: options.paused ?? index.paused,
    withdrawn,
    versions,
    ...(rollouts && { rollouts }),
  };
}

export function withoutAudience({ audience: _, ...entry }: VersionEntry): VersionEntry {
  return entry;
}

/** Stops a rollout whose share an operator has set, so that a scheduled job does not undo the decision. */
function overrule(rollout: WaveRollout, share: number | null): WaveRollout {
  return share === 1
    ? { ...rollout, state: 'done', reason: null }
    : { ...rollout, state: 'paused', reason: 'The share was set with trivet publish.' };
}

/**
 * Returns the number for the next index, in the style of a DNS zone's serial: 2026122401 is the first index
 * of that day. Because of the date, the number grows even if the index was lost and is made again. This
 * matters because machines ignore an index with a lower number than they have seen.
 */
export function nextNumber(previous: number, now: Date): number {
  const day = Number(now.toISOString().slice(0, 10).replaceAll('-', ''));
  return Math.max(previous + 1, day * 100 + 1);
}

/**
 * Returns the share for a new version, which is the share of the image's newest published version. If that
 * version came in waves, the share is 0, so that the new version waits for its own rollout.
 */
export function shareOf({ versions, rollouts }: ChannelIndex, image: Image): number {
  const [newest] = newestFirst(versions.filter((one) => isSameImage(one, image)));
  return rollouts?.some(({ version }) => version === newest?.version) ? 0 : (newest?.share ?? 1);
}

/** Returns the newest version of each image that machines may still install. */
export function newestVersions({ versions, withdrawn }: ChannelIndex): readonly VersionEntry[] {
  const offered = newestFirst(versions.filter(({ version }) => !withdrawn.includes(version)));
  return offered.filter((entry, index) => offered.findIndex((one) => isSameImage(one, entry)) === index);
}

/**
 * Keeps the newest `keptVersions` versions of each image. If none of them is released to all clusters, also
 * keeps older versions, down to the newest fully released one. Without that version, a cluster that is not
 * included in any partial rollout would find no update. Also keeps the newest version that brings a new
 * update key, because a late machine can read no other. The same holds for the newest version of each
 * protocol, and for its newest fully released one, because a site never skips a protocol.
 */
function keepNewest(versions: readonly VersionEntry[], withdrawn: readonly string[]): VersionEntry[] {
  const offered = newestFirst(versions.filter(({ version }) => !withdrawn.includes(version)));
  return versions.filter((entry) => {
    const ofImage = offered.filter((one) => isSameImage(one, entry));
    const forAll = ofImage.findIndex(({ share }) => share === 1);
    const withKey = ofImage.find(({ encryptedFor, keyFingerprint }) => encryptedFor !== keyFingerprint);
    const ofProtocol = ofImage.filter((one) => protocolOf(one) === protocolOf(entry));
    const steps = [withKey, ofProtocol[0], ofProtocol.find(({ share }) => share === 1)];
    return steps.includes(entry) || ofImage.slice(0, Math.max(keptVersions, forAll + 1)).includes(entry);
  });
}

function newestFirst(versions: readonly VersionEntry[]): readonly VersionEntry[] {
  return versions.toSorted((a, b) => compareVersions(b.version, a.version));
}

export function isSameImage(a: Image, b: Image): boolean {
  return a.name === b.name && a.architecture === b.architecture && a.target === b.target;
}

export function isSameVersion(a: Image & { version: string }, b: Image & { version: string }): boolean {
  return isSameImage(a, b) && a.version === b.version;
}
