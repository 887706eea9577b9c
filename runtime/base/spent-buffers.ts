/**
 * Limits the memory of buffers that a long transfer has used and dropped. V8 lets 32 to 64 MiB of them pile
 * up, which can make a small machine evict pods.
 */
import { collectGarbage } from './collect-garbage.ts';
import { os } from './host/system.ts';

/** With this much available memory, the collections would only cost time. */
const plentyBytes = 320 * 2 ** 20;

/**
 * Returns a function that counts the bytes of a buffer, and collects garbage after each `limitBytes`.
 * @param type `minor` takes about a millisecond, and frees only buffers that were used briefly. `major`
 *   would pause an agent for too long.
 */
export function spentBuffers(type: 'minor' | 'major', limitBytes = 2 * 2 ** 20): (sizeBytes: number) => void {
  let spentBytes = 0;
  return (sizeBytes) => {
    spentBytes += sizeBytes;
    if (spentBytes < limitBytes) return;
    spentBytes = 0;
    if (os.freemem() < plentyBytes) collectGarbage({ type });
  };
}
