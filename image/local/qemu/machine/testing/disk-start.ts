/**
 * Makes the start of a disk image: only the partition table. The types of the partitions show the
 * architecture and the boot chain.
 */

import { encodeTable } from '../../../../../runtime/base/formats/gpt/gpt.ts';
import { architectureOf } from '../../../../base/architecture.ts';
import { targetOf } from '../../../../builder/targets.ts';

const guid = '00112233-4455-8677-8899-aabbccddeeff';

/**
 * Returns the first sectors of a disk. By default, the partition table is that of an image for the target
 * `cloud` and x86_64.
 */
export function diskStart({
  bootType = targetOf('cloud').bootPartitionType,
  rootType = architectureOf('x86_64').rootPartitionType,
} = {}): Buffer {
  const partitions = [
    { name: 'esp', type: bootType, guid, firstLba: 2048, sectors: 8 },
    { name: 'root-a', type: rootType, guid, firstLba: 4096, sectors: 8 },
  ];
  return Buffer.from(encodeTable({ diskGuid: guid, partitions }, 8192).primary);
}
