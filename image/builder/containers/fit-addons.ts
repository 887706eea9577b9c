/** Leaves the programs of addons out of an image that would not fit its slot, because slots never grow. */
import { BuildError } from '../../base/build-error.ts';
import { fitsSlot } from '../disk/partitions.ts';
import type { ImagePlan } from '../plan/plan.ts';
import { addonPrograms } from './addon-programs.ts';

/**
 * Calls `make` with fewer images until its result fits, or only the images of enabled addons remain.
 * @throws BuildError `lock` if an enabled addon has no image
 */
export async function fitAddons<
  Image extends { readonly addon: string },
  Made extends { readonly root: { readonly dataBytes: number } },
>(
  { slotBytes, enabledAddons }: Pick<ImagePlan, 'slotBytes' | 'enabledAddons'>,
  images: readonly Image[],
  make: (kept: readonly Image[]) => Promise<Made>,
  warn: (text: string) => void,
): Promise<Made> {
  for (const addon of lackingAddons(images)) {
    const lack = `has no packages for the addon ${addon}: build without --lock to add its programs`;
    if (enabledAddons.includes(addon)) throw new BuildError('lock', `The lock file ${lack}.`);
    warn(`the lock file ${lack}`);
  }
  for (let kept = images; ;) {
    const made = await make(kept);
    const optional = kept.findLast(({ addon }) => !enabledAddons.includes(addon));
    if (optional === undefined || fitsSlot(slotBytes, made.root.dataBytes)) return made;
    warn(
      `the programs of the addon ${optional.addon} are left out, because the slot is too small. Machines with this image cannot run it, and those that use it refuse the update. To keep it, make room, and add to the recipe: addons: { ${optional.addon}: {} }`,
    );
    kept = kept.filter((image) => image !== optional);
  }
}

/** Returns the addons whose programs are not among the images. */
export function lackingAddons(images: readonly { readonly addon: string }[]): readonly string[] {
  return addonPrograms.flatMap(({ addon }) => (images.some((image) => image.addon === addon) ? [] : addon));
}
