/** Packs an OVA: a USTAR archive of descriptor, manifest and disk, in this order (DSP0243, section 5.3). */
import { hash } from 'node:crypto';
import { type FileHandle, stat } from 'node:fs/promises';
import { blockSize, kinds, posixMagic } from '../../../runtime/base/formats/tar/layout.ts';
import { encodeFullHeader, paddingBytes } from '../../../runtime/base/formats/tar/tar.ts';
import { BuildError } from '../../base/build-error.ts';
import { encodeOvf } from '../../base/formats/ovf/ovf.ts';
import { pieces, sha256OfFile } from './write-disk.ts';

export interface OvaOptions {
  readonly name: string;
  readonly vmdk: string;
  readonly capacityBytes: number;
  readonly sourceDateEpoch: number;
}

export const ovaDiskName = 'disk.vmdk';
/** vSphere's limit for the name of a machine. It also keeps the file names within USTAR's limit. */
const maxNameLength = 80;
const maxUstarBytes = 8 ** 11 - 1;

export async function packOva(file: FileHandle, options: OvaOptions): Promise<void> {
  const { vmdk, capacityBytes, sourceDateEpoch: modifiedAt } = options;
  const name = options.name.slice(0, maxNameLength);
  const { size } = await stat(vmdk);
  if (size > maxUstarBytes)
    throw new BuildError('does-not-fit', 'The image is too large for an OVA (8 GiB): use the format vmdk.');
  const ovf = encodeOvf({ name, diskFile: ovaDiskName, diskFileBytes: size, capacityBytes });
  const mf = [
    `SHA256(${name}.ovf)= ${hash('sha256', ovf)}\n`,
    `SHA256(${ovaDiskName})= ${await sha256OfFile(vmdk)}\n`,
  ].join('');
  const common = { kind: kinds.file, magic: posixMagic, mode: 0o644, userId: 0, groupId: 0, target: '' };
  const writeHeader = (entry: string, sizeBytes: number) =>
    file.writeFile(encodeFullHeader({ ...common, name: entry, sizeBytes, modifiedAt }));
  for (const [extension, text] of Object.entries({ ovf, mf })) {
    const bytes = Buffer.from(text);
    await writeHeader(`${name}.${extension}`, bytes.length);
    await file.writeFile(Buffer.concat([bytes], bytes.length + paddingBytes(bytes.length)));
  }
  await writeHeader(ovaDiskName, size);
  for await (const { piece } of pieces(vmdk)) await file.writeFile(piece);
  await file.writeFile(Buffer.alloc(paddingBytes(size) + 2 * blockSize));
}
