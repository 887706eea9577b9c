/**
 * Adds the programs, units and scripts of all addons to a root. Every image has them, because a command can
 * enable an addon at any time.
 */
import path from 'node:path';
import { addonNeeds, addonUnits } from '../../../runtime/components/needs.ts';
import { BuildError } from '../../base/build-error.ts';
import { checkout } from '../../base/checkout.ts';
import { placeCopy, placeLink } from './place.ts';

const targets = { units: 'usr/lib/systemd/system', scripts: 'usr/lib/trivet' };

/** The folders of addons whose files go into the image. `target` is the directory in the image. */
export const addonFolders = addonNeeds.flatMap(({ addon, units = [], scripts = [] }) => {
  const folder = (kind: keyof typeof targets, names: readonly string[]) => ({
    directory: path.join(checkout, 'runtime/components', addon, kind),
    target: targets[kind],
    names,
  });
  return [
    folder(
      'units',
      units.map(({ name }) => name),
    ),
    folder('scripts', scripts),
  ].filter(({ names }) => names.length > 0);
});

/** The part of the addons' needs that decides the content of a root, besides the files of `addonFolders`. */
export const addonInputs = addonNeeds.map(({ programs, units, scripts }) => ({ programs, units, scripts }));

/**
 * @param available the files of the base packages
 * @throws BuildError if a program is missing
 */
export function selectAddonPrograms(available: readonly string[]): readonly string[] {
  return addonNeeds.flatMap(({ addon, programs = {} }) => {
    const files = Object.values(programs).flat();
    const missing = files.find((file) => !available.includes(file));
    if (missing === undefined) return files;
    throw new BuildError(
      'packages',
      `runtime/components/${addon}/declaration.ts: none of the base packages has /${missing}; it was renamed or moved to another package.`,
    );
  });
}

export async function placeAddonFiles(tree: string): Promise<void> {
  for (const { directory, target, names } of addonFolders)
    for (const name of names) await placeCopy(tree, path.join(target, name), path.join(directory, name));
  for (const { name, wantedBy } of addonUnits)
    if (wantedBy !== null)
      await placeLink(tree, path.join(targets.units, `${wantedBy}.wants`, name), `../${name}`);
}
