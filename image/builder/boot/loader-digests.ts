/**
 * GRUB and shim do not carry the image's signature. The signed kernel image lists their digests instead, so
 * that `trivet verify` notices a change. Pure.
 */
import { hash } from 'node:crypto';
import { orNull } from '../../../runtime/base/or-null.ts';
import { type NewSection, readSections } from '../../base/formats/pe/pe.ts';

const name = '.loaders';
const digestOf = (bytes: Uint8Array): Buffer => hash('sha256', bytes, 'buffer');

export function loadersSection(loaders: readonly Uint8Array[]): readonly NewSection[] {
  return loaders.length === 0 ? [] : [{ name, data: Buffer.concat(loaders.map(digestOf)) }];
}

/** False for a damaged kernel image. */
export function listsLoader(kernelImage: Buffer, loader: Uint8Array): boolean {
  const section = orNull(() => readSections(kernelImage))?.find((one) => one.name === name);
  const { rawOffset = 0, virtualSize = 0 } = section ?? {};
  return kernelImage.subarray(rawOffset, rawOffset + virtualSize).includes(digestOf(loader));
}
