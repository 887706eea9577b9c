/**
 * Determines the kernel modules that a target needs in the root, and in each stage of the initrd. The module
 * lists are text files beside this file.
 */

import { readFile } from 'node:fs/promises';
import { addonModules } from '../../../runtime/components/needs.ts';
import type { Architecture } from '../../base/architecture.ts';
import type { KernelFlavour, Target } from '../targets.ts';
import { parseAssignments } from './list-file.ts';

/** The stages in the order in which the initrd loads them. */
export const moduleStages = ['always', 'watchdog', 'disks', 'rescue'] as const;
export type ModuleStage = (typeof moduleStages)[number];

export interface ModuleList {
  /** The names of all modules, including the initrd's, sorted. */
  readonly names: readonly string[];
  readonly stages: Readonly<Record<ModuleStage, readonly string[]>>;
}

/** The kind of machine for which modules are selected. */
export interface Platform {
  readonly target: Pick<Target, 'name' | 'needsBackports'>;
  readonly architecture: Pick<Architecture, 'name'>;
  readonly kernelFlavour?: KernelFlavour;
  /** How the data partition is encrypted. Absent when it is not. */
  readonly dataEncryption?: 'tpm2';
}

/** @param extra names of modules that the recipe adds to the root. */
export async function readModuleList(place: Platform, extra: readonly string[]): Promise<ModuleList> {
  const read = (name: string): Promise<string> => readFile(new URL(name, import.meta.url), 'utf8');
  const more = [...addonModules.map(({ name }) => name), ...extra];
  return selectModuleNames(place, await read('modules.txt'), await read('initrd/modules.txt'), more);
}

/** Selects the modules from the texts of the lists. */
export function selectModuleNames(
  place: Platform,
  rootText: string,
  initrdText: string,
  extra: readonly string[],
): ModuleList {
  const root = parseAssignments(rootText).flatMap(([selector, names]) =>
    selects(selector, place) ? names : [],
  );
  const stages: Record<ModuleStage, string[]> = { always: [], watchdog: [], disks: [], rescue: [] };
  for (const [key, names] of parseAssignments(initrdText)) {
    const [stage, selector = 'all'] = key.split(' ');
    if (selects(selector, place)) stages[stage as ModuleStage].push(...names);
  }
  const names = [...root, ...Object.values(stages).flat(), ...extra];
  return { names: [...new Set(names)].sort(), stages };
}

/**
 * Whether a selector includes this kind of machine. A selector is `all`, `TARGET`, `ARCHITECTURE` or
 * `TARGET/ARCHITECTURE`. For encrypted data it can also be `encrypted`, `encrypted/ARCHITECTURE` or
 * `encrypted/FLAVOUR/ARCHITECTURE`. `full` selects the full kernel, and `stable/ARCHITECTURE` every kernel
 * that is not from backports.
 */
function selects(
  selector: string,
  { target, architecture, kernelFlavour, dataEncryption }: Platform,
): boolean {
  const place = `${target.name}/${architecture.name}`;
  const fitting = ['all', target.name, architecture.name, place];
  // The real-time kernel has the drivers of the full one.
  const flavour = kernelFlavour === 'rt' ? 'full' : (kernelFlavour ?? 'cloud');
  if (flavour === 'full') fitting.push('full');
  if (!target.needsBackports) fitting.push(`stable/${architecture.name}`);
  if (dataEncryption !== undefined)
    fitting.push('encrypted', `encrypted/${architecture.name}`, `encrypted/${flavour}/${architecture.name}`);
  return fitting.includes(selector);
}
