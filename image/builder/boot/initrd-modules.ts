/** Puts kernel modules into the initrd, with the lists and tables that `root/initrd/drivers` reads. */
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { moduleName, parseAliases } from '../root/module-index.ts';
import { type ModuleList, moduleStages } from '../root/module-list.ts';
import { filesOf, type KernelModules, moduleDirectory } from '../root/modules.ts';
import { placeCopy, placeText } from '../root/place.ts';

export interface InitrdDrivers {
  /** The named modules, by the stage that loads them. */
  readonly stages: ModuleList['stages'];
  /** Further modules, which are loaded only for a matching device. */
  readonly matched: readonly string[];
  /** The sources of firmware files, by their paths in the initrd. */
  readonly firmware: Readonly<Record<string, string>>;
  /** The text of the recipe's files in modprobe.d. */
  readonly settings: string;
}

const placeOf = (file: string): string => path.join('/usr/lib/modules', path.basename(file));

export async function placeModules(
  tree: string,
  { stages, matched, firmware, settings }: InitrdDrivers,
  modules: KernelModules,
): Promise<void> {
  const writeLines = (file: string, lines: readonly string[]) =>
    placeText(tree, file, lines.map((line) => `${line}\n`).join(''));
  for (const file of filesOf(modules, [...Object.values(stages).flat(), ...matched]))
    await placeCopy(tree, placeOf(file), file);
  for (const [file, source] of Object.entries(firmware)) await placeCopy(tree, file, source);
  // Each list has all its dependencies, because an earlier stage may have been skipped or cut short.
  for (const stage of moduleStages)
    await writeLines(
      `etc/modules.${stage}`,
      filesOf(modules, stages[stage]).map((file) => path.basename(file)),
    );

  const forDisks = filesOf(modules, [...stages.disks, ...matched]).map(moduleName);
  const tables = moduleDirectory('', modules.kernelVersion);
  await writeLines(
    `${tables}/modules.dep`,
    forDisks.map((name) => {
      const [file, ...needed] = filesOf(modules, [name])
        .map((one) => `../${path.basename(one)}`)
        .reverse();
      return [`${file}:`, ...needed].join(' ');
    }),
  );
  // Some disk drivers depend on a network driver, but the order of the cards is up to the root's udev.
  const withAliases = new Set(forDisks.filter((name) => !modules.pathOf(name)!.includes('/net/')));
  const aliases = parseAliases(await readFile(path.join(modules.tree, tables, 'modules.alias'), 'utf8'));
  await writeLines(
    `${tables}/modules.alias`,
    aliases
      .filter(({ module }) => withAliases.has(module))
      // Catch-all drivers, such as ata_generic, come last in the table, and busybox loads from its end.
      .reverse()
      .map((one) => `alias ${one.pattern} ${one.module}`),
  );
  await placeText(tree, 'etc/modprobe.d/recipe.conf', settings);
}
