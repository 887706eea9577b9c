/**
 * Merges a recipe's overlays into the kernel's device trees, with dtc and fdtoverlay. The results replace the
 * trees of a slot, so they travel with an update and fall back with it.
 */
import { copyFile, mkdir, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { messageOf } from '../../../runtime/base/message-of.ts';
import { BuildError } from '../../base/build-error.ts';
import { type DeviceTree, decodeDeviceTree } from '../../base/formats/device-tree/device-tree.ts';
import type { PlannedOverlay } from '../plan/board-parts.ts';
import { contentOf } from '../recipe/file-schema.ts';
import { runTool, type Tools } from '../tools/tools.ts';

export interface OverlayOptions {
  readonly tools: Tools;
  readonly overlays: readonly PlannedOverlay[];
  /** The files of the kernel's trees. */
  readonly trees: readonly string[];
  /** The results get the same names in this directory. */
  readonly output: string;
  /** The text of the image's `modules.alias`. */
  readonly moduleAliases: string;
}

/** Overlays for Raspberry Pi OS use the first label for the node that has the second one in Linux. */
const otherLabels = [
  ['i2c1', 'rp1_i2c1'],
  ['gpio', 'rp1_gpio'],
  ['i2c_arm', 'i2c1'],
  ['i2c', 'i2c1'],
  ['spi0', 'spi'],
] as const;
/** An alias fixes a device's number. The kernel reads and sets only the clock with the number 0. */
const aliases = ['i2c1', 'spi0', 'rtc0'].map((name) => [name, name] as const);

/** Returns warnings. Throws `BuildError` `recipe` if an overlay does not fit. */
export async function applyOverlays(options: OverlayOptions): Promise<readonly string[]> {
  const { tools, overlays, output } = options;
  await mkdir(output, { recursive: true });
  const results = options.trees.map((source) => path.join(output, path.basename(source)));
  for (const [index, result] of results.entries()) {
    await copyFile(options.trees[index]!, result);
    await addNames(tools, result, '/__symbols__', otherLabels);
  }
  const warnings: string[] = [];
  const file = path.join(output, 'overlay.dtbo');
  for (const overlay of overlays) {
    try {
      const compiled = await compile(tools, overlay, file);
      for (const result of results) {
        checkLabels(compiled, await readTree(result), path.basename(result));
        await runTool(tools, 'fdtoverlay', ['-i', result, '-o', result, file]);
      }
      if (overlay.field !== 'board') warnings.push(...warnAboutDrivers(overlay, compiled, options));
    } catch (cause) {
      throw new BuildError('recipe', `${overlay.field} cannot be applied: ${messageOf(cause)}`, { cause });
    }
  }
  for (const result of results) await addNames(tools, result, '/aliases', aliases);
  return warnings;
}

async function addNames(
  tools: Tools,
  file: string,
  list: string,
  names: readonly (readonly [name: string, label: string])[],
): Promise<void> {
  for (const [name, label] of names) {
    const tree = await readTree(file);
    const node = tree.get('/__symbols__')?.get(label)?.toString().slice(0, -1);
    if (node !== undefined && !tree.get(list)?.has(name))
      await runTool(tools, 'fdtput', ['-p', '-ts', file, list, name, node]);
  }
}

async function compile(tools: Tools, overlay: PlannedOverlay, file: string): Promise<DeviceTree> {
  const isText = overlay.content !== undefined;
  if (/^\s*#(include|define)\b/m.test(overlay.content ?? ''))
    throw new Error('it needs the C preprocessor. Write numbers in place of its macros, or give the .dtbo.');
  const source = file.replace(/dtbo$/, 'dts');
  await writeFile(isText ? source : file, contentOf(overlay));
  if (isText) await runTool(tools, 'dtc', ['-q', '-@', '-Idts', '-Odtb', '-o', file, source]);
  const tree = await readTree(file);
  if (![...tree.keys()].some((node) => node.endsWith('/__overlay__')))
    throw new Error(
      'it changes nothing. An overlay needs the line "/plugin/;", and a fragment that works without parameters.',
    );
  return tree;
}

function checkLabels(overlay: DeviceTree, base: DeviceTree, name: string): void {
  const used = [...(overlay.get('/__fixups__')?.keys() ?? [])];
  const missing = used.filter((label) => !base.get('/__symbols__')?.has(label));
  if (missing.length === 0) return;
  const advice = missing.some((label) => /^spi(dev|0_)/.test(label))
    ? 'On a Raspberry Pi 4, add "spi" to board.buses.'
    : "Use the labels of Linux' own trees, which differ from those of Raspberry Pi OS.";
  throw new Error(`${name} has no label ${missing.join(', ')}. ${advice}`);
}

/** This is no error, because the kernel has no list of the devices that its built-in drivers serve. */
function warnAboutDrivers(
  { field }: PlannedOverlay,
  overlay: DeviceTree,
  { moduleAliases }: OverlayOptions,
): readonly string[] {
  const hasDriver = (name: string): boolean =>
    /^(fixed-clock|simple-bus)$/.test(name) ||
    [`C${name} `, `:${name.split(',').at(-1)} `].some((alias) => moduleAliases.includes(alias));
  return [...overlay].flatMap(([node, properties]) => {
    const names = properties.get('compatible')?.toString().split('\0').slice(0, -1);
    if (!node.includes('/__overlay__') || names === undefined || names.some(hasDriver)) return [];
    return `${field}: no module of the image serves "${names[0]}". Unless its driver is built into the kernel, add the driver to kernel.modules`;
  });
}

async function readTree(file: string): Promise<DeviceTree> {
  return decodeDeviceTree(await readFile(file));
}
