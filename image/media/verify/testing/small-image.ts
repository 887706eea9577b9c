/**
 * Makes an image with a lock file and signed digests beside it. The image is small, so that tests can make it
 * quickly. Its programs never run.
 */
import { createHash } from 'node:crypto';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import type { Partition } from '../../../../runtime/base/formats/gpt/gpt.ts';
import { architectureOf } from '../../../base/architecture.ts';
import type { Cache } from '../../../base/cache/cache.ts';
import { readDirectory } from '../../../base/file-tree/read-directory.ts';
import { buildEsp } from '../../../builder/boot/esp.ts';
import { uefiFiles } from '../../../builder/boot/uefi.ts';
import { buildUki } from '../../../builder/boot/uki.ts';
import { layOutDisk } from '../../../builder/disk/partitions.ts';
import { signSums } from '../../../builder/disk/sums.ts';
import { writeDisk } from '../../../builder/disk/write-disk.ts';
import { openApt, updateLists } from '../../../builder/packages/apt.ts';
import { fetchPackages } from '../../../builder/packages/fetch.ts';
import { resolvePackages } from '../../../builder/packages/resolve.ts';
import { unpackPackages } from '../../../builder/packages/unpack.ts';
import { makeRootFileSystem } from '../../../builder/root/erofs.ts';
import type { Signer } from '../../../builder/signing/signer.ts';
import { targetOf } from '../../../builder/targets.ts';
import { hostArchitecture, toolPackages } from '../../../builder/tools/tools.ts';

export interface SmallImage {
  readonly directory: string;
  readonly file: string;
  readonly partitions: readonly Partition[];
}

const mebibyte = 2 ** 20;
const baseName = 'trivet-small-1.0';

export async function makeSmallImage(cache: Cache, directory: string, signer: Signer): Promise<SmallImage> {
  const architecture = architectureOf('x86_64');
  const apt = await openApt(cache, hostArchitecture.debian);
  await updateLists(apt, false);
  const provide = async (names: readonly string[]): ReturnType<typeof resolvePackages> => {
    const packages = await resolvePackages(apt, cache, names);
    await fetchPackages(cache, packages, { offline: false, apt: async () => apt });
    return packages;
  };
  const toolLock = await provide(toolPackages);
  const tools = { tree: await unpackPackages(cache, toolLock), sourceDateEpoch: 1_700_000_000 };
  const packageTree = await unpackPackages(cache, await provide(['systemd-boot-efi']));
  const work = path.join(directory, 'work');
  const at = (name: string): string => path.join(work, name);
  await mkdir(at('tree/usr/lib/trivet'), { recursive: true });
  const description = { name: 'small', version: '1.0', keys: signer.kind, publicKey: signer.publicKeyPem };
  await writeFile(at('tree/usr/lib/trivet/image.json'), JSON.stringify(description));
  // Random bytes that cannot be compressed, so that the file system has several blocks in which a test can
  // flip a bit.
  const noise = createHash('shake256', { outputLength: 400_000 }).update('noise').digest();
  await writeFile(at('tree/noise'), noise);
  const root = await makeRootFileSystem({
    tools,
    files: await readDirectory(at('tree')),
    outputDirectory: work,
    uuid: '00112233-4455-8677-8899-aabbccddeeff',
    salt: '00'.repeat(32),
  });
  const bios = { bootCode: Buffer.alloc(440, 'code'), core: Buffer.alloc(mebibyte - 34 * 512, 'core') };
  const shim = { target: 'EFI/BOOT/mmx64.efi', content: Buffer.from('the key manager of shim') };
  const unsigned = await buildUki({
    architecture,
    packageTree,
    loaders: [bios.bootCode, bios.core, shim.content],
    kernelVersion: '1',
    osRelease: 'ID=trivet\n',
    kernel: Buffer.alloc(300_000, 'kernel'),
    initrd: Buffer.alloc(50_000, 'initrd'),
    commandLine: `quiet roothash=${root.rootHash}`,
  });
  const uki = signer.signProgram('the kernel image', unsigned);
  const espBytes = 40 * mebibyte;
  await buildEsp({
    tools,
    uki,
    files: [...(await uefiFiles({ packageTree, architecture, signer })), shim],
    sizeBytes: espBytes,
    workDirectory: work,
    output: at('esp.fat'),
  });
  const target = targetOf('cloud');
  const layout = layOutDisk({
    architecture,
    target,
    espBytes,
    slotBytes: 8 * mebibyte,
    verityBytes: mebibyte,
    root,
  });
  const file = path.join(directory, `${baseName}.raw`);
  await writeDisk(
    file,
    layout,
    { esp: at('esp.fat'), 'root-a': root.dataFile, 'verity-a': root.hashFile },
    bios,
  );
  const lock = {
    format: 1,
    image: { name: 'small', version: '1.0', architecture: 'x86_64' },
    base: [],
    extra: [],
    tools: toolLock,
    npm: [],
    toolchain: [],
    node: '24',
    kernel: '1',
  };
  await writeFile(path.join(directory, `${baseName}.lock.json`), JSON.stringify(lock));
  await signSums(directory, [`${baseName}.raw`, `${baseName}.lock.json`], {}, signer);
  return { directory, file, partitions: layout.partitions };
}

/** Returns the offset on the disk at which `bytes` first occur in a partition. */
export async function findInPartition(image: SmallImage, name: string, bytes: Uint8Array): Promise<number> {
  const partition = image.partitions.find((candidate) => candidate.name === name)!;
  const disk = await readFile(image.file);
  const at = disk.indexOf(bytes, partition.firstLba * 512);
  if (at < 0 || at >= (partition.firstLba + partition.sectors) * 512)
    throw new Error(`the bytes are not in ${name}`);
  return at;
}
