/** When the disk is nearly full, removes images that no container uses. */

import { repeat } from '../../../base/repeat.ts';
import type { NodeContext } from '../context.ts';
import type { MachineState } from '../pressure/machine-state.ts';
import { chooseUnused } from './choose-unused.ts';
import { plentifulDiskBytes } from './plentiful-disk.ts';

export interface ImageCollectorOptions extends Pick<NodeContext, 'engine' | 'clock' | 'log' | 'signal'> {
  readonly readState: () => MachineState;
  /** Whether a workload or a rollback needs an image. Default: none does. */
  readonly isWanted?: (name: string) => boolean;
}

const everyMilliseconds = 300_000;
/** If more than `highShare` of the disk is in use, images are removed until `lowShare` is reached. */
const highShare = 0.85;
const lowShare = 0.8;
/** Wanted images go only above this share, just before pods would be evicted. */
const wantedShare = 0.89;

export class ImageCollector {
  readonly #options: ImageCollectorOptions;
  /** The time at which each image was last seen in use, or first seen at all, by image ID. */
  readonly #lastUsedMilliseconds = new Map<string, number>();

  constructor(options: ImageCollectorOptions) {
    this.#options = options;
  }

  /** Resolves when the signal is aborted. */
  async run(): Promise<void> {
    const failure = 'unused images could not be removed';
    await repeat({ ...this.#options, everyMilliseconds, failure }, () => this.collect());
  }

  /** @throws CriError */
  async collect(): Promise<void> {
    const { engine, readState, clock, log } = this.#options;
    const { images } = await engine.listImages({});
    const { containers } = await engine.listContainers({});
    const used = new Set(
      containers.flatMap(({ imageRef, imageId, image }) => [imageRef, imageId, image?.image]),
    );
    const nowMilliseconds = clock.now();
    const known = images.map(({ id, repoTags, repoDigests, size, pinned }) => {
      const isUsed = [id, ...repoTags, ...repoDigests].some((name) => used.has(name));
      const lastUsedMilliseconds = isUsed
        ? nowMilliseconds
        : (this.#lastUsedMilliseconds.get(id) ?? nowMilliseconds);
      const isWanted = [...repoTags, ...repoDigests].some((name) => this.#options.isWanted?.(name));
      return {
        id,
        bytes: size,
        isPinned: pinned,
        isUsed,
        isWanted,
        lastUsedMilliseconds,
        name: repoTags[0] ?? id,
      };
    });
    this.#lastUsedMilliseconds.clear();
    for (const { id, lastUsedMilliseconds } of known)
      this.#lastUsedMilliseconds.set(id, lastUsedMilliseconds);
    const { usedDisk, diskBytes } = readState();
    if (usedDisk < highShare || (1 - usedDisk) * diskBytes >= plentifulDiskBytes) return;
    for (const { id } of chooseUnused(
      known,
      (usedDisk - lowShare) * diskBytes,
      nowMilliseconds,
      (wantedShare - lowShare) * diskBytes,
    )) {
      await engine.removeImage({ image: { image: id } });
      const name = known.find((one) => one.id === id)?.name;
      log.info({ image: name }, 'an unused image was removed, because the disk is nearly full');
    }
  }
}
