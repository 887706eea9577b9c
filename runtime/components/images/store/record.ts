/** The record of an image, which is a ConfigMap in `kube-system`. Pure. */

import { hash } from 'node:crypto';
import * as z from 'zod';
import { defineRecord } from '../../../base/records/record.ts';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { decodeFromOrNull, entryFor } from '../../../kubernetes/client/object-records.ts';
import { refIn, resources } from '../../../kubernetes/client/object-ref.ts';
import {
  completeName,
  isReference,
  nameWithDigest,
  parseReference,
} from '../../../kubernetes/node/registries/reference.ts';
import { blobSchema, digestSchema } from '../manifest.ts';

export const recordSchema = z.object({
  /** The result of `canonicalName`. */
  name: z.string().refine(isReference),
  /** The first one is the image's digest. */
  manifests: z.array(digestSchema).min(1),
  /** All parts, including the manifests. */
  blobs: z.array(blobSchema),
  platforms: z.array(z.string()),
  /** Differs for each load, so that nodes notice its end even if the image is the same. */
  loadId: z.string().optional(),
  /**
   * Set if the addon `fleet` has loaded the image, and may remove it: its index, and the site's platforms.
   */
  fleet: z.string().optional(),
  /**
   * Set for the copy of a system image: the ID of the original, and the version of its system.
   */
  system: z.object({ id: digestSchema, version: z.string() }).optional(),
  /** Set for an image that a pod has pulled. Missing for loaded and pushed images. */
  pulled: z
    .object({
      namespace: z.string(),
      architecture: z.string(),
      /** As in the status of the pod. */
      imageId: z.string(),
      /** Days since 1970. */
      usedOnDay: z.int(),
      /** The nodes that keep a copy. */
      keepers: z.array(z.string()),
    })
    .optional(),
});
export type SiteImage = z.infer<typeof recordSchema>;
export type ImageParts = Pick<SiteImage, 'manifests' | 'blobs' | 'platforms'>;

export const siteImageRecord = defineRecord({
  title: 'the record of a site’s image',
  place: { configMap: 'trivet-KIND-HASH/image' },
  version: 1,
  schema: recordSchema,
  empty: null,
  whenDamaged: 'useEmpty',
});

interface RecordKey extends Partial<Pick<SiteImage, 'system' | 'platforms'>> {
  readonly name: string;
  readonly pulled?: { readonly namespace: string; readonly architecture: string } | undefined;
}

const [namespace, label] = ['kube-system', 'trivet/image'];
export const allRecords = { ...resources.configMaps, namespace, labelSelector: label };
export const loadedRecords = { ...allRecords, labelSelector: `${label}=loaded` };
export const loadedPrefix = 'trivet-image-';
/** Pods name pushed images with this host. No request is ever sent to it. */
export const registryHost = 'registry.trivet.local';

/** The complete name. As in containerd, a digest replaces the tag. */
export function canonicalName(image: string): string {
  const { digest } = parseReference(image);
  return digest === null ? completeName(image) : nameWithDigest(image, digest);
}

export function recordRef({ name, pulled, system, platforms }: RecordKey) {
  const key = hash(
    'sha256',
    [name, pulled?.namespace, system ? platforms : pulled?.architecture].join(' '),
  ).slice(0, 40);
  return refIn(resources.configMaps, {
    namespace,
    name: `${pulled ? 'trivet-pulled-' : system ? 'trivet-system-' : loadedPrefix}${key}`,
  });
}

export function recordObject(image: SiteImage): ApiObject {
  const labels = { [label]: image.pulled ? 'pulled' : image.system ? 'system' : 'loaded' };
  const metadata = { namespace, name: recordRef(image).name, labels };
  return { kind: 'ConfigMap', apiVersion: 'v1', metadata, data: entryFor(siteImageRecord, image) };
}

/** Returns null if the object is damaged. */
export function recordIn(object: ApiObject | null): SiteImage | null {
  return decodeFromOrNull(object, siteImageRecord);
}

/** Whether a user has loaded or pushed the image. */
export function isLoaded({ pulled, system }: Pick<SiteImage, 'pulled' | 'system'>): boolean {
  return !pulled && !system;
}

/** Finds a loaded image by its tag, or by the digest of one of its manifests. */
export function findLoaded(images: readonly SiteImage[], reference: string): SiteImage | undefined {
  const [wanted, { digest }] = [canonicalName(reference), parseReference(reference)];
  return images.find(
    ({ name, manifests, ...kind }) =>
      isLoaded(kind) &&
      (digest === null
        ? name === wanted
        : manifests.includes(digest) && nameWithDigest(name, digest) === wanted),
  );
}
