/** The node's only entry to CSI. It loads the other files when the first driver or volume appears. */

import { namesIn } from '../../../base/files/optional-files.ts';
import { messageOf } from '../../../base/message-of.ts';
import type { Problem } from '../../../base/problems/problem.ts';
import type { ProvideCsi } from '../volumes/volume-context.ts';
import type { NodeCsi } from './node-csi.ts';
import type { CsiOptions } from './options.ts';

export class CsiGate {
  readonly #options: CsiOptions;
  #opening: Promise<NodeCsi> | null = null;
  #open: NodeCsi | null = null;

  constructor(options: CsiOptions) {
    this.#options = options;
    if (namesIn(options.recordDirectory).length > 0)
      this.open().catch((error) => options.log.error({ error: messageOf(error) }, 'CSI could not start'));
  }

  open(): Promise<NodeCsi> {
    this.#opening ??= import('./node-csi.ts').then(({ NodeCsi }) => {
      this.#open = new NodeCsi(this.#options);
      return this.#open;
    });
    return this.#opening;
  }

  readonly provide: ProvideCsi = async (...volume) => await (await this.open()).provide(...volume);

  /** Returns the UIDs of the pods that have records. A record's name is `UID_HASH`. */
  pods(): readonly string[] {
    if (this.#opening === null) return [];
    return namesIn(this.#options.recordDirectory).flatMap((name) => /^(.+)_/.exec(name)?.[1] ?? []);
  }

  /** Unmounts a pod's volumes. Call it after its containers have ended, and before its files are removed. */
  async release(uid: string): Promise<void> {
    await (await this.#opening)?.release(uid);
  }

  /** Like `release`, for a pod that starts again after the machine's restart. */
  async shutDown(uid: string): Promise<void> {
    await this.#open?.shutDown(uid);
  }

  /** Unstages the volumes that no pod has, before the machine's restart. */
  async releaseUnused(): Promise<void> {
    await this.#open?.releaseUnused();
  }

  problems(): readonly Problem[] {
    return this.#open?.problems() ?? [];
  }
}
