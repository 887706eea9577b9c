/** Names container images for people: with the version that the user has named, and without a hash. Pure. */
import type { ObjectMeta } from './schemas/generated/types/meta-v1.ts';

/** On a workload, not on its pods, so that a new version alone restarts nothing. */
export const versionAnnotation = 'trivet/version';

/** Matches an image whose tag the user has not chosen. */
export const unversionedImage = /^trivet\.local\/[^:]+:1(-[0-9a-f]{12})?$/;

export function versionOf(metadata: Pick<ObjectMeta, 'annotations'> | undefined): string | undefined {
  return metadata?.annotations?.[versionAnnotation];
}

/**
 * Turns `registry.example.net/web:2.1-3f9c2a71d4e0` into `web:2.1`. An image without a tag keeps the start of
 * its digest.
 * @param version the version of the recipe or fleet that has brought the image
 */
export function namedImage(image: string, version?: string): string {
  const [name = '', digest = ''] = image.replace(/^.*\//, '').split('@');
  if (!name.includes(':')) return digest ? `${name}@${digest.slice(0, 19)}` : name;
  if (version && unversionedImage.test(image)) return name.replace(/:.*/, () => `:${version}`);
  return digest ? name : name.replace(/-[0-9a-f]{12}$/, '');
}
