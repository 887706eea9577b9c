/**
 * Finds the images that `trivet fleet apply` has made earlier. The signed configurations are their only
 * record, so a CI job need not commit, and the bucket cannot offer another image.
 */
import type { FleetImage } from '../../../../runtime/components/fleet/format/images.ts';
import { configurationSchema } from '../../../../runtime/components/fleet/format/orders.ts';
import { inGroups } from '../in-groups.ts';
import { type FleetAccess, readOrder } from '../order-files.ts';

/** The images of the latest revision come first. */
export async function readMadeImages(access: FleetAccess): Promise<readonly FleetImage[]> {
  const found = new Map<string, { readonly image: FleetImage; readonly revision: number }>();
  await inGroups(access.fleet.sites, async (site) => {
    const { images = [], revision = 0 } =
      (await readOrder(access, 'configuration', site, configurationSchema)) ?? {};
    for (const image of images.filter(({ inputs }) => inputs !== undefined)) {
      const key = `${image.inputs} ${image.index.digest}`;
      if (revision > (found.get(key)?.revision ?? 0)) found.set(key, { image, revision });
    }
  });
  return [...found.values()].sort((a, b) => b.revision - a.revision).map(({ image }) => image);
}
