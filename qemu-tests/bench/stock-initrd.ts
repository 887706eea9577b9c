/** Makes the smallest initrd that starts a stock system from ext4. The system must have `busybox-static`. */
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { zstdCompressSync } from 'node:zlib';
import { openCache } from '../../image/base/cache/cache.ts';
import { type CpioEntry, encodeCpio } from '../../image/base/formats/cpio/cpio.ts';
import { moduleDirectory, selectModules } from '../../image/builder/root/modules.ts';
import type { Tools } from '../../image/builder/tools/tools.ts';

/** The modules that are needed to mount the root. systemd loads the others. */
const initrdModules = ['virtio_pci', 'virtio_blk', 'crc32c_generic', 'ext4'];

export async function makeInitrd(tools: Tools, tree: string, rootDevice: string): Promise<Uint8Array> {
  const modules = await selectModules(openCache(), tools, tree, initrdModules);
  const order = [
    ...new Set(
      initrdModules.flatMap((name) => {
        const file = modules.pathOf(name);
        return file === undefined ? [] : [...(modules.dependencies.get(file) ?? []), file];
      }),
    ),
  ];
  const directories = ['dev', 'modules', 'sysroot', 'usr', 'usr/bin'];
  const entries: CpioEntry[] = directories.map((name) => ({ kind: 'directory', name }));
  entries.push({ kind: 'character', name: 'dev/console', major: 5, minor: 1 });
  const put = async (name: string, source: string, executable: boolean): Promise<void> =>
    void entries.push({ kind: 'file', name, executable, data: await readFile(source) });
  const init = await readFile(new URL('stock/init', import.meta.url), 'utf8');
  const script = Buffer.from(init.replaceAll('ROOT', rootDevice));
  entries.push({ kind: 'file', name: 'init', executable: true, data: script });
  await put('usr/bin/busybox', path.join(tree, 'usr/bin/busybox'), true);
  for (const name of ['sh', 'insmod', 'mount', 'switch_root', 'usleep'])
    entries.push({ kind: 'link', name: `usr/bin/${name}`, target: 'busybox' });
  const source = moduleDirectory(modules.tree, modules.kernelVersion);
  for (const file of order) await put(`modules/${path.basename(file)}`, path.join(source, file), false);
  const list = order.map((file) => `${path.basename(file)}\n`).join('');
  entries.push({ kind: 'file', name: 'modules/order', executable: false, data: Buffer.from(list) });
  return zstdCompressSync(encodeCpio(entries, 1));
}
