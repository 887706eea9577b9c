/** Takes the blocks for a damaged slot from its update file in the update source. */

import { readImageFactsIfValid } from '../../machine/updates/device.ts';
import { partOf } from '../../machine/updates/format.ts';
import { hashBlockBytes } from '../../machine/updates/hash-tree.ts';
import { acceptedKeys, type OpenedUpdate } from '../../machine/updates/open-update.ts';
import type { CheckedSlot, FilledBlock } from '../../machine/updates/repair/serve-slots.ts';
import type { Block } from '../../machine/updates/repair/slot-blocks.ts';
import { UpdateFile } from '../../machine/updates/update-file.ts';
import { downloadUpdate } from '../rollout/download.ts';
import { readSource } from '../rollout/source.ts';
import { openDownload } from '../rollout/source-files.ts';

/** @param directory keeps the download for further attempts */
export async function readFromSource(directory: string, slot: CheckedSlot): Promise<readonly FilledBlock[]> {
  const { version, damaged, use } = slot;
  const image = readImageFactsIfValid();
  const { updateSource: url, updateRoot: firstRoot, updateChannel: channel = 'stable' } = image ?? {};
  // The next update replaces a fallback anyway.
  if (!image || !url || !firstRoot || use === 'fallback') return [];
  const { index, roots } = await readSource({ url, channel, firstRoot, knownRoots: [], indexNumber: 0 });
  const file = index.versions.find(
    (one) =>
      one.version === version &&
      (['name', 'architecture', 'target'] as const).every((key) => one[key] === image[key]),
  )?.file;
  if (file === undefined) return [];
  const place = await downloadUpdate(directory, file, (offset) => openDownload(url, file.path, offset));
  const update = await UpdateFile.open(place, ...acceptedKeys(image, roots));
  return await pickBlocks(update.withKey(image.updateKey), damaged).finally(() => update.close());
}

export async function pickBlocks(
  update: OpenedUpdate,
  wanted: readonly Block[],
): Promise<readonly FilledBlock[]> {
  const blocks = wanted.map((block) => ({ ...block, bytes: Buffer.alloc(hashBlockBytes) }));
  for (const [part, own] of Map.groupBy(blocks, (block) => block.part)) {
    let offset = 0;
    for await (const piece of update.content(partOf(update.manifest, part))) {
      for (const { index, bytes } of own) {
        const start = index * hashBlockBytes - offset;
        if (start > -hashBlockBytes)
          bytes.set(piece.subarray(Math.max(start, 0), start + hashBlockBytes), Math.max(-start, 0));
      }
      offset += piece.length;
    }
  }
  return blocks.map(({ bytes, ...block }) => ({ ...block, base64: bytes.toString('base64') }));
}
