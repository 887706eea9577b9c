/** Finds the devices of a device tree that other devices depend on, and their drivers. */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { type DeviceTree, parentOf } from '../../../base/formats/device-tree/device-tree.ts';

/** Properties that refer to other nodes, and the property in which such a node counts its arguments. */
const references: readonly (readonly [RegExp, string])[] = [
  [/^clocks$/, '#clock-cells'],
  [/^resets$/, '#reset-cells'],
  [/^phys$/, '#phy-cells'],
  [/^dmas$/, '#dma-cells'],
  [/^iommus$/, '#iommu-cells'],
  [/^power-domains$/, '#power-domain-cells'],
  [/(^|-)gpios?$/, '#gpio-cells'],
  [/^pinctrl-\d$|-supply$|^(interrupt|msi)-parent$|^phy-handle$/, ''],
];

export function compatibleOf(tree: DeviceTree, node: string): readonly string[] {
  return tree.get(node)?.get('compatible')?.toString().split('\0').slice(0, -1) ?? [];
}

/** The enabled devices whose names match, with their buses and suppliers. */
export function devicesFor(tree: DeviceTree, names: RegExp): readonly string[] {
  const byHandle = new Map([...tree].map(([node, values]) => [values.get('phandle')?.readUInt32BE(), node]));
  const isEnabled = (node: string) => String(tree.get(node)!.get('status') ?? 'ok').startsWith('ok');
  const found = new Set(
    [...tree.keys()].filter((node) => names.test(path.basename(node)) && isEnabled(node)),
  );
  for (const node of found) {
    found.add(parentOf(node) ?? node);
    for (const [name, value] of tree.get(node)!) {
      const counter = references.find(([pattern]) => pattern.test(name))?.[1];
      for (let at = 0; counter !== undefined && at < value.length;) {
        const supplier = byHandle.get(value.readUInt32BE(at))!;
        found.add(supplier);
        at += 4 + 4 * (tree.get(supplier)!.get(counter)?.readUInt32BE() ?? 0);
      }
    }
  }
  return [...found].filter((node) => node !== '/' && compatibleOf(tree, node).length > 0);
}

/** The modules in `directory` that have an alias for the device. */
export function modulesFor(directory: string, compatible: readonly string[]): readonly string[] {
  const aliases = compatible.map((name) => {
    const ids = /^pci(\w+),(\w+)$/.exec(name)?.map((id) => id.toUpperCase().padStart(8, '0'));
    return ids ? `alias pci:v${ids[1]}d${ids[2]}` : `alias of:N*T*C${name} `;
  });
  return readFileSync(path.join(directory, 'modules.alias'), 'utf8')
    .split('\n')
    .filter((line) => aliases.some((alias) => line.startsWith(alias)))
    .map((line) => line.split(' ')[2]!);
}

/** Built-in drivers often have no alias. Their match tables have each name in a field of 128 bytes. */
export function isBuiltIn(kernel: Buffer, compatible: readonly string[]): boolean {
  return compatible.some((name) => kernel.includes(`\0${name.padEnd(128, '\0')}`));
}
