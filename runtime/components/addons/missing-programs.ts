/** Tells the user how a machine gets the container image of an addon. */
import { installPaths } from '../../machine/install/paths.ts';

/** @param images the machine's directory of container images */
export function explainMissingPrograms(addon: string, images: string): string {
  const remedy =
    images === installPaths.images
      ? 'They are in the archive of "trivet binary --engine": run "trivet install --engine ARCHIVE" on the machine.'
      : `Add the line "addons: { ${addon}: {} }" to its recipe, build it, and update the machine.`;
  return `The machine lacks the programs of the addon ${addon}. ${remedy}`;
}
