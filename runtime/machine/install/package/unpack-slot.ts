/**
 * Turns the archive in a slot into a version's directory. The host needs no tar for this. The container
 * images, which have owners and extended attributes, are unpacked by the version's own tar.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { syncDirectory } from '../../../base/files/durable.ts';
import { decodeEntries, type StoredEntry } from '../../../base/formats/tar/decode.ts';
import type { VeritySlot } from '../../../base/helper.ts';
import { readingFile } from '../../updates/kernel-image.ts';
import { SlotBlocks } from '../../updates/repair/slot-blocks.ts';
import { InstallError } from '../install-error.ts';
import { type Machine, requireSuccess } from '../machine.ts';
import { libraryNames, versionDirectory, versionNames } from './layout.ts';

/**
 * Does nothing if the version is unpacked already. A power cut leaves only names with a dot, which
 * `removeUnused` deletes.
 * @param library a real path
 * @returns the version's directory, relative to the library
 */
export async function unpackSlot(machine: Machine, library: string, slot: VeritySlot): Promise<string> {
  const directory = versionDirectory(slot.rootHash);
  if (fs.existsSync(path.join(library, directory))) return directory;
  using blocks = new SlotBlocks(slot);
  if (!blocks.damaged().next().done) throw new InstallError(`${slot.data} is damaged`);
  // Programs of container images can have the setuid bit, so other users must not reach them.
  const store = path.join(library, libraryNames.store);
  fs.mkdirSync(store, { recursive: true, mode: 0o700 });
  await makeWhole(machine, path.join(library, directory), async (output) => {
    const entries = readingFile(slot.data, (read) => [...decodeEntries(read)]);
    const isLayer = ({ name }: StoredEntry): boolean =>
      path.dirname(path.normalize(name)) === versionNames.layers;
    for (const entry of entries) if (!isLayer(entry)) await placeEntry(slot.data, entry, output);
    for (const layer of entries.filter(isLayer)) {
      const stored = path.join(store, path.basename(layer.name, '.tar'));
      if (!fs.existsSync(stored))
        await makeWhole(machine, stored, (place) => unpackLayer(output, contentOf(slot.data, layer), place));
    }
  });
  fs.chmodSync(path.join(library, libraryNames.versions), 0o755);
  return directory;
}

async function makeWhole(machine: Machine, target: string, fill: (output: string) => Promise<void>) {
  const unfinished = `${target}.new`;
  fs.rmSync(unfinished, { recursive: true, force: true });
  try {
    fs.mkdirSync(unfinished, { recursive: true });
    fs.chmodSync(unfinished, 0o755);
    await fill(unfinished);
    requireSuccess(machine, 'sync', ['--file-system', unfinished]);
    fs.renameSync(unfinished, target);
    syncDirectory(path.dirname(target));
  } finally {
    fs.rmSync(unfinished, { recursive: true, force: true });
  }
}

async function placeEntry(archive: string, entry: StoredEntry, output: string): Promise<void> {
  const { name, kind, mode, target, sizeBytes } = entry;
  const place = path.join(output, name);
  if (kind === 'link') return fs.symlinkSync(target, place);
  if (kind === 'hardLink') return fs.linkSync(path.join(output, target), place);
  if (kind === 'directory') fs.mkdirSync(place, { recursive: true });
  else
    await pipeline(sizeBytes === 0 ? [] : contentOf(archive, entry), fs.createWriteStream(place, { mode }));
  fs.chmodSync(place, mode);
}

function contentOf(archive: string, { offset, sizeBytes }: StoredEntry): fs.ReadStream {
  return fs.createReadStream(archive, { start: offset, end: offset + sizeBytes - 1, highWaterMark: 2 ** 20 });
}

async function unpackLayer(version: string, layer: fs.ReadStream, output: string): Promise<void> {
  const [engine, rootfs] = [path.join(version, versionNames.engine), path.join(output, 'rootfs')];
  fs.mkdirSync(rootfs);
  fs.chmodSync(rootfs, 0o755);
  // The helper copies only directories with this file, which it does not read.
  fs.writeFileSync(path.join(output, 'image.json'), '{}');
  const exactly = ['--numeric-owner', '--preserve-permissions', '--xattrs', '--xattrs-include=*'];
  const words = ['--extract', ...exactly, '--ignore-zeros', '--file=-', `--directory=${rootfs}`];
  const tar = spawn(`${engine}/ld`, ['--library-path', `${engine}/lib`, `${engine}/bin/tar`, ...words]);
  const [[status], errors] = await Promise.all([
    once(tar, 'close'),
    text(tar.stderr),
    // If tar ends early, its own message says why.
    pipeline(layer, tar.stdin).catch(() => {}),
  ]);
  if (status !== 0)
    throw new InstallError(`a container image cannot be unpacked: ${errors.trim().split('\n')[0]}`);
}
