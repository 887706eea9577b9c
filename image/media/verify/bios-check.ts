/** Checks the code that a BIOS would run. */
import { primarySectors } from '../../../runtime/base/formats/gpt/gpt.ts';
import { listsLoader } from '../../builder/boot/loader-digests.ts';
import { alignmentSectors } from '../../builder/disk/partitions.ts';
import { type BootPartition, firstKernelImage } from '../inspect/boot-partition.ts';
import { type ImageFile, readSectors } from '../inspect/image-file.ts';
import { type CheckResult, failed, fetchAgain, passed } from './result.ts';

export async function checkBiosLoader(
  image: ImageFile,
  bootCode: Uint8Array,
  { programs }: BootPartition,
): Promise<CheckResult> {
  const name = 'BIOS loader';
  const core = await readSectors(image, primarySectors, alignmentSectors - primarySectors);
  return [bootCode, core].every((part) => listsLoader(firstKernelImage(programs), part))
    ? passed(name, 'it has the digests that the signed kernel image lists')
    : failed(name, 'it is not the one that the signed kernel image lists', fetchAgain);
}
