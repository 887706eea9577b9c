/**
 * Checks the machines of machines.yaml against Debian's kernels, and makes the tables of docs/hardware.md.
 */
import { globSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { parse } from 'yaml';
import { openCache } from '../../../base/cache/cache.ts';
import { decodeDeviceTree } from '../../../base/formats/device-tree/device-tree.ts';
import { formatTable } from '../../../dev/tables.ts';
import { compatibleOf, devicesFor } from '../../boot/testing/tree-drivers.ts';
import { type ImagePlan, planImage } from '../../plan/plan.ts';
import { findRecipe } from '../../recipe/find-recipe.ts';
import { readRecipe } from '../../recipe/parse.ts';
import type { ModuleIndex } from '../../root/module-index.ts';
import { checkDevice, type ImageDrivers, type Verdict } from '../check/check-device.ts';
import { type Device, parseDeviceList } from '../check/device-list.ts';
import type { Purpose } from '../check/find-drivers.ts';
import { openKernel } from '../check/open-kernel.ts';
import { exclusions } from '../classes.ts';

export interface Profile {
  readonly name: string;
  readonly recipe: string;
  readonly backports?: true | undefined;
  readonly source: string;
  readonly inferred?: string;
  readonly devices?: string;
  readonly tree?: string;
}

export const profiles: readonly Profile[] = parse(
  readFileSync(new URL('machines.yaml', import.meta.url), 'utf8'),
);

const treeNodes = {
  disk: /^(mmc|pcie|usb)@/,
  network: /^ethernet@/,
  watchdog: /^watchdog@/,
  frequency: /^clocks$/,
};
const kernels = new Map<string, ReturnType<typeof openKernel>>();

/** Returns the verdicts about the devices that the machine needs. */
export async function checkMachine(
  profile: Profile,
  driversOf: (plan: ImagePlan, index: ModuleIndex) => Promise<ImageDrivers>,
): Promise<readonly Verdict[]> {
  const { recipe, ...parsed } = await readRecipe(findRecipe(profile.recipe));
  const { backports } = profile;
  const plan = planImage({ ...parsed, recipe: { ...recipe, kernel: { ...recipe.kernel, backports } } }, '1');
  const key = `${profile.recipe} ${backports}`;
  if (!kernels.has(key)) kernels.set(key, openKernel(openCache(), plan, console.warn));
  const kernel = await kernels.get(key)!;
  const image = await driversOf(plan, kernel.index);
  const verdicts: Verdict[] = [];
  for (const device of parseDeviceList(profile.devices ?? '').devices)
    verdicts.push(await checkDevice(kernel, image, device));
  if (profile.tree !== undefined)
    for (const [device, use] of devicesOfTree(kernel.tree, profile.tree))
      verdicts.push(await checkDevice(kernel, image, device, use));
  return verdicts.filter(({ purpose }) => purpose !== 'other');
}

/** The devices for each purpose, with their buses, clocks and other suppliers. */
function devicesOfTree(packageTree: string, name: string): readonly (readonly [Device, Purpose])[] {
  const [file] = globSync(`${packageTree}/usr/lib/{linux-image-*,modules/*/dtb*}/broadcom/${name}`);
  const tree = decodeDeviceTree(readFileSync(file!));
  // Linux does not wait for a supplier that is switched off.
  const isEnabled = (node: string) => !String(tree.get(node)!.get('status')).startsWith('disabled');
  return Object.entries(treeNodes).flatMap(([purpose, names]) =>
    devicesFor(tree, names)
      .filter(isEnabled)
      .map((node) => {
        const compatible = compatibleOf(tree, node);
        const [, vendor, product = ''] = /^pci(\w+),(\w+)$/.exec(compatible[0]!) ?? [];
        const line = vendor
          ? `00:00.0 0000: ${vendor}:${product.padStart(4, '0')}`
          : `of:N${path.basename(node).split('@')[0]}T(null)C${compatible.join('C')}`;
        return [parseDeviceList(line).devices[0]!, purpose as Purpose] as const;
      }),
  );
}

/** Replaces the generated tables that the page has. */
export function withTables(page: string, results: ReadonlyMap<Profile, readonly Verdict[]>): string {
  const list = (names: readonly string[]): string => [...new Set(names)].sort().join(', ');
  const rows = [...results].map(([{ name, source, recipe, backports, inferred }, verdicts]) => {
    const cell = (purpose: Purpose): string =>
      list(
        verdicts
          .filter((one) => one.purpose === purpose)
          .flatMap((one) => (one.state === 'ok' ? one.drivers : `**missing for ${one.device}**`)),
      ) || 'none listed';
    const firmware = list(verdicts.flatMap((one) => one.firmware)).replaceAll('firmware-', '');
    const image = `\`${recipe}\`${backports ? ' with `kernel.backports`' : ''}`;
    return [
      `[${name}](${source})`,
      image,
      cell('disk'),
      cell('network'),
      cell('watchdog'),
      firmware,
      inferred ?? '',
    ];
  });
  const head = [
    'Machine, checked on paper',
    'Recipe',
    'Boot disk',
    'Network',
    'Watchdog',
    'Firmware',
    'Inferred',
  ];
  const leftOut = [['Left out', 'Because'], ...exclusions.map(({ what, reason }) => [what, reason])];
  return page
    .replace(/^\| Machine.*\n(\|.*\n)*/m, () => formatTable([head, ...rows]))
    .replace(/^\| Left out.*\n(\|.*\n)*/m, () => formatTable(leftOut));
}
