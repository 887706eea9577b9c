/** The limits of a source. They bound the memory that a server can make a machine use. Pure. */
import { SourceError } from './source-error.ts';

const mebibyte = 1024 * 1024;

/** A source is refused above any of these limits. */
export const limits = {
  downloadBytes: { max: 8 * mebibyte, excess: 'The download is larger than 8 MiB' },
  unpackedBytes: { max: 32 * mebibyte, excess: 'The unpacked files are larger than 32 MiB' },
  entries: { max: 10_000, excess: 'There are more than 10,000 files and folders' },
  manifestBytes: { max: 4 * mebibyte, excess: 'The manifests are larger than 4 MiB' },
  objects: { max: 2_000, excess: 'The manifests have more than 2,000 objects' },
  // The compressed manifests must fit into one Secret.
  packedBytes: { max: 1_000_000, excess: 'The manifests are larger than 1 MB when compressed' },
} as const;

/** For one YAML document. A definition with 30,000 lines has about half as many. */
export const maxTokens = 300_000;

type Limit = keyof typeof limits;

/** @throws SourceError */
export function requireWithin(limit: Limit, amount: number): void {
  if (amount > limits[limit].max) throw refuseExcess(limit);
}

export function refuseExcess(limit: Limit): SourceError {
  const advice = 'leave out files that are not needed, or split the manifests into several sources';
  return new SourceError(`${limits[limit].excess}: ${advice}.`);
}
