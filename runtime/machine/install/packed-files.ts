/**
 * The files of the project that `trivet install` needs: the units of the image, and the small programs for
 * containers. `image/builder/binary/installer.ts` packs them into the executable that `trivet binary` makes.
 * The executable of an appliance does not have them.
 */
import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { getAsset, isSea } from 'node:sea';
import { gunzipSync, gzipSync } from 'node:zlib';
import { orNull } from '../../base/or-null.ts';

/** Contents by name, such as `trivet.service` and `images/pause/rootfs/pause`. */
export type PackedFiles = ReadonlyMap<string, Uint8Array>;

/**
 * The units that an installation on an ordinary Linux system needs. The image's other units manage an
 * appliance's disk, updates and consoles. Addons name their own units.
 */
export const unitNames = [
  'trivet.service',
  'trivet-emulation.service',
  'trivet-containers.path',
  'containerd.service',
  'trivet-helper.socket',
  'trivet-helper.service',
  'trivet-dns.socket',
] as const;
export type UnitName = (typeof unitNames)[number];

/** The name of the asset in the executable. */
export const packedFilesName = 'installer.json.gz';

export function encodePackedFiles(files: PackedFiles): Uint8Array {
  const entries = [...files].map(([name, bytes]) => [name, Buffer.from(bytes).toString('base64')]);
  return gzipSync(JSON.stringify(Object.fromEntries(entries)), { level: 9 });
}

export function decodePackedFiles(bytes: Uint8Array): PackedFiles {
  const entries = Object.entries(JSON.parse(gunzipSync(bytes).toString('utf8')) as Record<string, string>);
  return new Map(entries.map(([name, text]) => [name, Buffer.from(text, 'base64')]));
}

/** Returns null if this executable does not contain the packed files. */
export function readPackedFiles(): PackedFiles | null {
  if (isSea()) {
    return orNull(() => decodePackedFiles(new Uint8Array(getAsset(packedFilesName))));
  }
  const beside = path.join(import.meta.dirname, packedFilesName);
  return existsSync(beside) ? decodePackedFiles(readFileSync(beside)) : null;
}

/** @throws Error if the file is missing, which indicates a bug in the build */
export function packedFile(files: PackedFiles, name: string): Uint8Array {
  const bytes = files.get(name);
  if (bytes === undefined) throw new Error(`The executable has no file ${name} for the installation.`);
  return bytes;
}
