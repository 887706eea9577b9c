/** Fetches the kernel and the firmware of a plan, without the other packages of a build. */
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import type { Cache } from '../../../base/cache/cache.ts';
import { backports, openApt, updateLists } from '../../packages/apt.ts';
import { decompress } from '../../packages/archives/decompress.ts';
import { listContents } from '../../packages/contents.ts';
import { fetchPackages } from '../../packages/fetch.ts';
import { resolvePackages } from '../../packages/resolve.ts';
import { resolveFirmware } from '../../packages/resolve-firmware.ts';
import { unpackPackages } from '../../packages/unpack.ts';
import type { ImagePlan } from '../../plan/plan.ts';
import { kernelFileOf, kernelVersionOf, moduleDirectory, readModuleIndex } from '../../root/modules.ts';
import { toolsFor } from '../../tools/provide-tools.ts';
import { declaredFirmware } from '../firmware.ts';
import { firmwarePackages } from '../firmware-packages.ts';
import type { Kernel } from './check-device.ts';

/** @returns also the directory with the unpacked kernel. */
export async function openKernel(
  cache: Cache,
  { architecture, target, kernelFlavour, components }: ImagePlan,
  warn: (text: string) => void,
): Promise<Kernel & { readonly tree: string }> {
  const apt = await openApt(cache, architecture.debian, components, target.needsBackports);
  await updateLists(apt, false);
  const name = architecture.kernelPackages[kernelFlavour] + (target.needsBackports ? `/${backports}` : '');
  const packages = (await resolvePackages(apt, cache, [name])).filter((one) => one.name.startsWith('linux-'));
  const known = firmwarePackages('generic', architecture.name).filter((one) => one.startsWith('firmware-'));
  const plan = { architecture, firmwarePackages: known };
  const firmware = await resolveFirmware({ plan, cache, offline: false, warn });
  await fetchPackages(cache, [...packages, ...firmware], { offline: false });
  const owners = new Map<string, string>();
  for (const item of firmware)
    for (const entry of await listContents(cache, item)) owners.set(path.normalize(entry.name), item.name);

  const tree = await unpackPackages(cache, packages);
  const version = await kernelVersionOf(tree);
  const image = await readFile(kernelFileOf(tree, version, 'vmlinuz'));
  return {
    tree,
    version,
    index: await readModuleIndex(cache, await toolsFor(cache, null), tree),
    // The match tables of built-in drivers have each name in a field of 128 bytes.
    hasBuiltIn: (compatible) => image.includes(`\0${compatible.padEnd(128, '\0')}`),
    firmwareOf: async (file) => {
      const module = await decompress(file, await readFile(path.join(moduleDirectory(tree, version), file)));
      return declaredFirmware(module).map((one) => ({ file: one, package: owners.get(one) }));
    },
  };
}
