/**
 * Reads the preloaded container images, which are stored unpacked in the root file system. The build of the
 * root file system writes a directory for each image, with these entries:
 * - `rootfs/` has the image's files.
 * - `config.json` and `manifest.json` are the documents of an OCI image with one layer.
 * - `image.json` has the image's name and all digests:
 *   `{ format: 1, reference, digest, configDigest, diffId }`. The `aliases` are further names: with a tag
 *   from the image's content, or with the digests that it had in its registry.
 */
import { createHash } from 'node:crypto';
import path from 'node:path';
import { readTextIfPresent } from '../../../base/files/durable.ts';
import {
  existsSync,
  lstatSync,
  readdirSync,
  readFileSync,
  realpathSync,
  statSync,
} from '../../../base/host/files.ts';
import { messageOf } from '../../../base/message-of.ts';

export interface RootImage {
  /** The complete name, with registry and tag. */
  readonly name: string;
  /** The directory with the image's files. */
  readonly directory: string;
  /** The digest of the files as a tar archive. */
  readonly layer: string;
  readonly config: ImageDocument;
  readonly manifest: ImageDocument;
}

export interface ImageDocument {
  readonly digest: string;
  readonly bytes: Uint8Array;
}

export interface RootImages {
  /** Sorted by the names of their directories. Each alias follows as an image of its own. */
  readonly images: readonly RootImage[];
  /** One sentence for each image that cannot be used. */
  readonly problems: readonly string[];
}

/**
 * `trivet up` puts this file into the directory of a replaced image, with the time in milliseconds. Present
 * images take over its names, and so do those that were replaced later.
 */
export const earlierMark = 'earlier';
const isEarlier = (place: string): boolean => existsSync(path.join(place, earlierMark));
const replacedAt = (place: string): number => Number(readTextIfPresent(path.join(place, earlierMark)));

const supportedFormat = 1;
/** A name with a registry and a tag. Without a registry, containerd would use Docker's. */
const completeName = /^[^/\s]+\/\S+:[^/\s]+$/;
const digestPattern = /^sha256:[0-9a-f]{64}$/;

/** @param directory for example `/usr/lib/trivet/images`. If it does not exist, there are no images. */
export function readRootImages(directory: string): RootImages {
  const images: RootImage[] = [];
  const aliases: RootImage[] = [];
  const problems: string[] = [];
  // The archive of `trivet install --engine` brings the images of addons.
  const places = [directory, path.join(directory, '../engine/images')].flatMap(entriesOf);
  const earlier = places.filter(isEarlier).sort((a, b) => replacedAt(b) - replacedAt(a));
  for (const place of [...places.filter((one) => !earlier.includes(one)), ...earlier]) {
    try {
      const { aliases: names, ...image } = readImage(place);
      const other = images.find(({ name }) => name === image.name);
      if (other && !isEarlier(place))
        throw new Error(`"reference" is already used by ${path.dirname(other.directory)}: choose another`);
      if (!other) images.push(image);
      aliases.push(...names.map((name) => ({ ...image, name })));
    } catch (error) {
      problems.push(`${path.join(place, 'image.json')}: ${messageOf(error)}`);
    }
  }
  // Two tags of one image have the same aliases.
  for (const alias of aliases) if (!images.some(({ name }) => name === alias.name)) images.push(alias);
  return { images, problems };
}

/** Changes when `trivet up` exchanges images on a running node, because each content gets a new folder. */
export function listingOf(directory: string): string {
  return entriesOf(directory)
    .map((place) => (isEarlier(place) ? `${place} ${earlierMark}` : place))
    .join();
}

/** Local clusters have no slots. This directory has the images of the systems that they ran before. */
export function earlierImagesOf(directory: string): string {
  return `${directory}-earlier`;
}

function entriesOf(directory: string): readonly string[] {
  try {
    return readdirSync(directory)
      .sort()
      .map((entry) => path.join(directory, entry));
  } catch (error) {
    if (['ENOENT', 'ENOTDIR'].includes((error as NodeJS.ErrnoException).code ?? '')) return [];
    throw error;
  }
}

function readImage(place: string): RootImage & { readonly aliases: readonly string[] } {
  const description: unknown = JSON.parse(readFileSync(path.join(place, 'image.json'), 'utf8'));
  if (typeof description !== 'object' || description === null) throw new Error('must be a JSON object');
  const fields = description as Readonly<Record<string, unknown>>;
  if (fields.format !== supportedFormat) throw new Error(`"format" must be ${supportedFormat}`);
  const name = textOf(
    fields,
    'reference',
    completeName,
    'a name with registry and tag, like trivet.local/pause:1',
  );
  const digestOf = (field: string): string =>
    textOf(fields, field, digestPattern, '"sha256:" and 64 hexadecimal digits');
  const directory = path.join(place, 'rootfs');
  if (!statSync(directory, { throwIfNoEntry: false })?.isDirectory()) {
    throw new Error(`the directory ${directory} with the image's files is missing`);
  }
  return {
    name,
    aliases: [fields.aliases ?? []]
      .flat()
      .map((aliases) => textOf({ aliases }, 'aliases', completeName, 'a list of complete names')),
    // The versions of a package link to a store, whose files outlast them.
    directory: lstatSync(directory).isSymbolicLink() ? realpathSync(directory) : directory,
    layer: digestOf('diffId'),
    config: readDocument(path.join(place, 'config.json'), digestOf('configDigest')),
    manifest: readDocument(path.join(place, 'manifest.json'), digestOf('digest')),
  };
}

function textOf(
  fields: Readonly<Record<string, unknown>>,
  field: string,
  pattern: RegExp,
  expected: string,
): string {
  const value = fields[field];
  if (typeof value === 'string' && pattern.test(value)) return value;
  throw new Error(`"${field}" must be ${expected}`);
}

function readDocument(file: string, digest: string): ImageDocument {
  const bytes = readFileSync(file);
  if (`sha256:${createHash('sha256').update(bytes).digest('hex')}` === digest) return { digest, bytes };
  throw new Error(`${file} does not have the digest ${digest}: build the image again`);
}
