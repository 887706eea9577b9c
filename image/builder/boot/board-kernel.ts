/** Finds the device trees of a Raspberry Pi's kernel, and gives them the recipe's overlays. */
import { existsSync } from 'node:fs';
import { readdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import type { BuildContext } from '../context.ts';
import type { ImagePlan } from '../plan/plan.ts';
import { type KernelModules, moduleDirectory } from '../root/modules.ts';
import { applyOverlays } from './apply-overlays.ts';

export interface BoardKernel {
  readonly packageTree: string;
  readonly kernelVersion: string;
  /** The directory of the trees with the recipe's overlays. Absent if the recipe has none. */
  readonly overlaidTrees?: string;
}

interface BoardOptions extends Pick<BuildContext, 'packageTree' | 'tools' | 'warn'> {
  readonly plan: Pick<ImagePlan, 'overlays' | 'target'>;
  readonly modules: Pick<KernelModules, 'tree' | 'kernelVersion'>;
  readonly output: string;
}

export async function provideBoardKernel(options: BoardOptions): Promise<BoardKernel> {
  const { plan, packageTree, modules, tools, output } = options;
  const kernel = { packageTree, kernelVersion: modules.kernelVersion };
  if (plan.overlays.length === 0) return kernel;
  const directory = treesDirectory(kernel);
  const wanted = plan.target.bootChain === 'u-boot' ? /^bcm2711-rpi-.*\.dtb$/ : /^bcm2712-(d-)?rpi-5-b\.dtb$/;
  const names = (await readdir(directory)).filter((name) => wanted.test(name)).sort();
  const aliasFile = path.join(moduleDirectory(modules.tree, modules.kernelVersion), 'modules.alias');
  const warnings = await applyOverlays({
    tools,
    output,
    overlays: plan.overlays,
    trees: names.map((name) => path.join(directory, name)),
    moduleAliases: await readFile(aliasFile, 'utf8'),
  });
  for (const warning of warnings) options.warn(warning);
  return { ...kernel, overlaidTrees: output };
}

/** Newer packages have the trees beside the modules. */
export function treesDirectory({ packageTree, kernelVersion }: BoardKernel): string {
  const newer = path.join(moduleDirectory(packageTree, kernelVersion), 'dtb/broadcom');
  return existsSync(newer) ? newer : path.join(packageTree, `usr/lib/linux-image-${kernelVersion}/broadcom`);
}
