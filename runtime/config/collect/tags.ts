/**
 * Tags that the owner gave a machine in its cloud: addresses where peers may be, and the name of their
 * cluster. The cloud adds the zone. All three are hints, not configuration. Pure.
 */

import * as z from 'zod';
import { defineRecord } from '../../base/records/record.ts';
import { addressSchema, dnsLabelSchema, failureDomainSchema, maxAddresses } from '../schema.ts';

/** The names of the tags are the same in every cloud. */
export const tagNames = { peers: 'trivet-peers', cluster: 'trivet-cluster' } as const;

/** The tags as the platform delivers them; null for a missing one. */
export interface RawTags {
  readonly peers: string | null;
  readonly cluster: string | null;
  readonly zone: string | null;
}

export const tagsSchema = z.strictObject({
  /** For messages: "tags of EC2 (i-07)". */
  place: z.string().max(512),
  peers: z.array(addressSchema).max(maxAddresses),
  cluster: dnsLabelSchema.nullable(),
  zone: failureDomainSchema.nullable(),
  /** Why some tag values are ignored, as sentence fragments. */
  problems: z.array(z.string().max(512)).max(8),
});
export type Tags = Readonly<z.infer<typeof tagsSchema>>;

/** At most this many invalid addresses are named. */
const maxNamedProblems = 3;

/**
 * Returns the valid peers, cluster name and zone. `problems` explains why invalid values are ignored. An
 * invalid zone is ignored silently.
 */
export function readTags(raw: RawTags, place: string): Tags {
  const words = (raw.peers ?? '').split(/[\s,;]+/).filter((word) => word !== '');
  const peers = [...new Set(words)].filter((word) => addressSchema.safeParse(word).success);
  const wrong = words.filter((word) => !addressSchema.safeParse(word).success);
  const cluster = dnsLabelSchema.safeParse(raw.cluster?.trim());
  const zone = failureDomainSchema.safeParse(raw.zone?.trim());
  const isNamed = (raw.cluster?.trim() ?? '') !== '';
  return {
    place,
    peers: peers.slice(0, maxAddresses),
    cluster: cluster.success ? cluster.data : null,
    // An invalid zone is not reported, because it comes from the cloud, and the owner cannot correct it.
    zone: zone.success ? zone.data : null,
    problems: [
      ...wrong
        .slice(0, maxNamedProblems)
        .map((word) => `"${shown(word)}" in ${tagNames.peers} is no address`),
      ...(peers.length > maxAddresses ? [`${tagNames.peers} names more than ${maxAddresses} addresses`] : []),
      ...(isNamed && !cluster.success
        ? [`"${shown(raw.cluster ?? '')}" in ${tagNames.cluster} is no name`]
        : []),
    ],
  };
}

export const tagsRecord = defineRecord({
  title: 'the last tags from the cloud',
  place: { file: 'platform-tags.json' },
  version: 1,
  schema: tagsSchema,
  empty: null,
  whenDamaged: 'useEmpty',
});

/**
 * Reads tags that are single words: `trivet-cluster=edge`, or with a colon in clouds that do not allow "=".
 */
export function tagsFromList(tags: readonly string[], zone: string | undefined): RawTags {
  const read = (name: string): string | null =>
    tags.find((tag) => tag.startsWith(`${name}=`) || tag.startsWith(`${name}:`))?.slice(name.length + 1) ??
    null;
  return { peers: read(tagNames.peers), cluster: read(tagNames.cluster), zone: zone ?? null };
}

function shown(word: string): string {
  return word.replace(/[^\x20-\x7e]/g, '?').slice(0, 60);
}
