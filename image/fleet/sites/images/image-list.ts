/** `images.json` in a fleet's directory lists the images in the bucket. A site gets those that it names. */

import path from 'node:path';
import * as z from 'zod';
import { readTextIfPresent, writeFileDurably } from '../../../../runtime/base/files/durable.ts';
import { type FleetImage, fleetImageSchema } from '../../../../runtime/components/fleet/format/images.ts';
import { digestSchema, parseJson } from '../../../../runtime/components/images/manifest.ts';
import { canonicalName } from '../../../../runtime/components/images/store/record.ts';
import { imagesOf } from '../../../../runtime/components/manifests/state/stored-trial.ts';
import type { ApiObject } from '../../../../runtime/kubernetes/api/objects/object-bytes.ts';
import { isReference, nameWithDigest } from '../../../../runtime/kubernetes/node/registries/reference.ts';
import { BuildError } from '../../../base/build-error.ts';
import { type Content, objectsOf } from '../plan-configuration.ts';

const listedSchema = fleetImageSchema.extend({
  /** Pods may also name the image by these digests. */
  manifests: z.array(digestSchema),
  platforms: z.array(z.string()),
  sizeBytes: z.int(),
});
export type ListedImage = z.infer<typeof listedSchema>;
export type NamedImage = FleetImage & Pick<ListedImage, 'manifests'>;

/** More are refused, because a site stores the list in an annotation. */
const maxImagesOfSite = 100;
const fileIn = (directory: string) => path.join(directory, 'images.json');

/** @throws BuildError */
export function readImageList(directory: string): readonly ListedImage[] {
  const list = parseJson(readTextIfPresent(fileIn(directory)) ?? '[]', z.array(listedSchema));
  if (list !== null && new Set(list.map(({ name }) => name)).size === list.length) return list;
  throw new BuildError(
    'directory',
    `${fileIn(directory)} is damaged, or lists a name twice: restore it, or delete it and add the images again.`,
  );
}

export function writeImageList(directory: string, list: readonly ListedImage[]): void {
  const sorted = list.toSorted((a, b) => (a.name < b.name ? -1 : 1));
  writeFileDurably(fileIn(directory), `${JSON.stringify(sorted, null, 2)}\n`, 0o644);
}

/** Finds each image by the names with which pods can run it. */
export function byReference(all: readonly NamedImage[]): ReadonlyMap<string, FleetImage> {
  return new Map(
    all.flatMap(({ name, digest, index, inputs, manifests }) => {
      const image = { name, digest, index, ...(inputs && { inputs }) };
      return [name, ...manifests.map((one) => nameWithDigest(name, one))].map((one) => [one, image] as const);
    }),
  );
}

/** Returns the field `images` of a configuration with these objects. */
export function chooseImages(
  known: ReadonlyMap<string, FleetImage>,
  objects: readonly object[],
): FleetImage[] {
  const named = known.size === 0 ? [] : namedBy(objects);
  const images = [...new Set(named.flatMap((one) => known.get(one) ?? []))];
  if (images.length > maxImagesOfSite)
    throw new BuildError(
      'recipe',
      `it names more than ${maxImagesOfSite} images of the bucket: take some from a registry.`,
    );
  return images;
}

/** Returns a clause for each image that `images.json` has lost, although the manifests need it. */
export function findDroppedImages(before: Content, after: Content): readonly string[] {
  const dropped = (before.images ?? []).filter(({ name }) => !after.images?.some((one) => one.name === name));
  const named = dropped.length === 0 ? [] : namedBy(objectsOf(after));
  const pinOf = ({ name, digest }: FleetImage) => nameWithDigest(name, digest);
  // Another tag of the same content serves a name with a digest too.
  const kept = (after.images ?? []).map(pinOf);
  return dropped
    .filter(
      (image) => named.includes(image.name) || (named.includes(pinOf(image)) && !kept.includes(pinOf(image))),
    )
    .map(({ name }) => `the image ${name}, which the manifests still name, but images.json lacks`);
}

function namedBy(objects: readonly object[]): readonly string[] {
  return imagesOf(objects as readonly ApiObject[])
    .filter(isReference)
    .map(canonicalName);
}
