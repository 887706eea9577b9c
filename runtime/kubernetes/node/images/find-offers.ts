/** Decides whether the site or a registry provides an image that the running system lacks. */

import type { Registry } from '../../../config/registries-schema.ts';
import type { Container } from '../../api/schemas/generated/types/api-core-v1.ts';
import { type OfferedImage, type SiteSource, systemHost } from './site-source.ts';

interface Offers {
  /** Set if only the site can provide the image, so that no registry is asked. */
  readonly loaded: OfferedImage | null;
  /** The image of another version of the system, if its name also leads to a registry. */
  readonly copy: OfferedImage | null;
}

interface Sources {
  readonly site?: () => SiteSource | null;
  readonly registries: () => readonly Registry[];
}

const missing: OfferedImage = {
  digest: null,
  unpack: () =>
    Promise.reject(
      new Error(
        'This machine’s system does not have it, and no other slot or machine has provided it. Compare the name with "images" in the recipe, or load it with "trivet image load".',
      ),
    ),
};

export async function findOffers(
  sources: Sources | undefined,
  { image = '', imagePullPolicy }: Container,
): Promise<Offers> {
  const site = sources?.site?.();
  const loaded = (await site?.findLoaded(image)) ?? null;
  if (sources === undefined || loaded?.digest) return { loaded, copy: null };
  const copy = (await site?.findOfSystem(image)) ?? null;
  if (loaded !== null) return { loaded: copy ?? loaded, copy: null };
  const hasRegistry =
    !image.startsWith(`${systemHost}/`) || sources.registries().some(({ host }) => host === systemHost);
  if (hasRegistry) return { loaded: null, copy };
  return { loaded: copy ?? (imagePullPolicy === 'Never' ? null : missing), copy: null };
}
