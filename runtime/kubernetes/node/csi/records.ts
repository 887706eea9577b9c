/**
 * Remembers the mounts of CSI drivers. A record is on the disk before its driver is called, so the node can
 * undo the call after any crash, and without the API. A mark says that the call has succeeded since the
 * machine started. Undoing only removes files, so it works on a full disk.
 */

import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import * as z from 'zod';
import {
  makeDirectoryDurably,
  readTextIfPresent,
  writeFileDurablySoon,
} from '../../../base/files/durable.ts';
import { namesIn } from '../../../base/files/optional-files.ts';
import { messageOf } from '../../../base/message-of.ts';
import { defineRecord } from '../../../base/records/record.ts';
import { volumeNameOf } from '../../controllers/csi/demands.ts';
import type { CsiOptions } from './options.ts';
import { hashOf } from './plan-volume.ts';

const schema = z.object({
  driver: z.string(),
  handle: z.string(),
  /** Below the kubelet's directory. */
  path: z.string(),
  /** The UID of the pod for which the volume is published; '' for a staging path. */
  pod: z.string(),
  isInline: z.boolean(),
  /** Whether the Node lists the volume in `volumesInUse`. */
  isListed: z.boolean(),
  /** Whether the driver may have done something. */
  isCalled: z.boolean(),
});

export type MountRecord = Readonly<z.infer<typeof schema>>;

export const csiMountRecord = defineRecord({
  title: 'the record of a CSI volume',
  place: { file: 'csi/NAME' },
  version: 1,
  schema: schema,
  empty: null,
  whenDamaged: {
    advice: 'Its driver is not told when the pod ends. Restart the machine, and delete the file.',
  },
});

export class MountRecords {
  readonly #options: CsiOptions;
  readonly #byPath = new Map<string, MountRecord>();
  readonly #refused = new Set<string>();

  constructor(options: CsiOptions) {
    this.#options = options;
    for (const name of namesIn(options.recordDirectory)) {
      const file = path.join(options.recordDirectory, name);
      try {
        if (name.endsWith('.new')) rmSync(file);
        else this.#remember(csiMountRecord.decode(readFileSync(file, 'utf8'))!);
      } catch (error) {
        options.log.warn({ file, error: messageOf(error) }, 'the record of a CSI volume cannot be read');
      }
    }
  }

  all(): readonly MountRecord[] {
    return [...this.#byPath.values()];
  }

  ofVolume(volumeName: string): readonly MountRecord[] {
    return this.all().filter((one) => volumeNameOf(one) === volumeName);
  }

  at(below: string): MountRecord | null {
    return this.#byPath.get(below) ?? null;
  }

  async put(record: MountRecord): Promise<void> {
    if (record.isCalled && this.#refused.delete(record.path)) return this.#remember(record);
    if (this.#byPath.size === 0) makeDirectoryDurably(this.#options.recordDirectory);
    await writeFileDurablySoon(this.#fileOf(record), csiMountRecord.encode(record));
    this.#remember(record);
  }

  /** Takes `isCalled` back, but only in memory: a driver can refuse for weeks, which would wear a card. */
  refuse(record: MountRecord): void {
    this.#refused.add(record.path);
    this.#remember({ ...record, isCalled: false });
  }

  remove(record: MountRecord): void {
    this.#refused.delete(record.path);
    rmSync(this.#fileOf(record), { force: true });
    this.#byPath.delete(record.path);
  }

  /** `plain`: the driver has succeeded without mounting anything at the path. */
  markOf(below: string): string | null {
    return readTextIfPresent(this.#markFile(below));
  }

  mark(below: string, result: 'mounted' | 'plain'): void {
    mkdirSync(this.#options.markDirectory, { recursive: true });
    writeFileSync(this.#markFile(below), result);
  }

  unmark(below: string): void {
    rmSync(this.#markFile(below), { force: true });
  }

  #remember(record: MountRecord): void {
    this.#byPath.set(record.path, record);
  }

  #fileOf({ pod, path: below }: MountRecord): string {
    return path.join(this.#options.recordDirectory, `${pod}_${hashOf(below)}`);
  }

  #markFile(below: string): string {
    return path.join(this.#options.markDirectory, hashOf(below));
  }
}
