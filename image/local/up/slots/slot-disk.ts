/** The slots of one node, in files. Does the work of a machine's boot loader and initrd. */

import { randomUUID } from 'node:crypto';
import fs from 'node:fs';
import path from 'node:path';
import { messageOf } from '../../../../runtime/base/message-of.ts';
import { earlierImagesOf } from '../../../../runtime/kubernetes/node/engine/root-images.ts';
import { formatCursor, logFiles, startFile } from '../../../../runtime/machine/journal/read-log-files.ts';
import { copiesName } from '../../../../runtime/machine/updates/copies/copy-format.ts';
import { devicePaths, pathsOfFileSlots } from '../../../../runtime/machine/updates/device.ts';
import { type FileEntry, listFileEntries } from '../../../../runtime/machine/updates/file-entries.ts';
import { run } from '../../../base/process/run.ts';
import { imagesDirectory } from '../../../builder/containers/make-images.ts';
import { carryImages } from '../carry-images.ts';
import { pathsOf } from '../cluster-plan.ts';
import { type UnpackedVersion, unpackVersion } from './unpack-version.ts';

/** The folder in the node's `/var` that a factory reset keeps. */
export const slotsFolder = 'slots';
/** The files are sparse. `trivet build` checks whether a version fits the slots of the real machines. */
const partitionBytes = { root: 2 ** 36, verity: 2 ** 30 };

export interface Boot extends UnpackedVersion {
  readonly id: string;
  readonly isTrial: boolean;
}

export class SlotDisk {
  /** Has the messages of the boot loader and of the units for updates. */
  readonly logFile: string;
  readonly #disk: string;
  readonly #paths: ReturnType<typeof pathsOfFileSlots>;
  readonly #entries: string;
  readonly #versions: string;

  /** Writes the cluster's first version into slot `a`. */
  constructor(clusterDirectory: string, node: string) {
    const { disks, logs, firstVersion, versions } = pathsOf(clusterDirectory);
    this.#disk = path.join(disks, node);
    this.#paths = pathsOfFileSlots(path.join(this.#disk, slotsFolder));
    this.#entries = path.join(this.#paths.bootPartition, 'EFI/Linux');
    this.#versions = versions;
    this.logFile = this.#at('system');
    fs.mkdirSync(this.#entries, { recursive: true });
    fs.copyFileSync(path.join(firstVersion, 'kernel'), path.join(this.#entries, 'trivet-a.efi'));
    fs.cpSync(
      path.join(firstVersion, copiesName),
      path.join(this.#paths.bootPartition, 'trivet/a', copiesName),
    );
    for (const [part, sizeBytes] of Object.entries(partitionBytes)) {
      fs.copyFileSync(path.join(firstVersion, part), this.#at(`${part}-a`), fs.constants.COPYFILE_FICLONE);
      fs.writeFileSync(this.#at(`${part}-b`), '');
      for (const slot of ['a', 'b']) fs.truncateSync(this.#at(`${part}-${slot}`), sizeBytes);
    }
    for (const name of Object.keys(logFiles)) {
      fs.writeFileSync(this.#at(name), '');
      fs.linkSync(this.#at(name), path.join(logs, `${node}-${name}.log`));
    }
  }

  /** Prepares the node's next start. Rejects if no slot can start. */
  async boot(): Promise<Boot> {
    const id = randomUUID();
    const sizes = Object.keys(logFiles).map((name) => [name, fs.statSync(this.#at(name)).size]);
    fs.writeFileSync(
      this.#at(startFile),
      formatCursor({ b: id.replaceAll('-', ''), ...Object.fromEntries(sizes) }),
    );
    if (fs.existsSync(devicePaths.factoryReset.replace('/var', () => this.#disk))) this.#reset();
    for (const damaged = new Set<string>(); ;) {
      const entry = this.#list().find(({ slot }) => !damaged.has(slot));
      if (entry === undefined) throw new Error(`No slot can start: see ${this.logFile}`);
      const { name, nextName, slot, version, triesLeft } = entry;
      fs.renameSync(path.join(this.#entries, name), path.join(this.#entries, nextName));
      this.say(`Starting version ${version} from slot ${slot}.`);
      try {
        return { id, isTrial: triesLeft !== null, ...(await this.#open(entry)) };
      } catch (error) {
        this.say(`Slot ${slot} cannot start: ${messageOf(error)}`);
        if (!triesLeft) damaged.add(slot);
      }
    }
  }

  /** Never throws, because a full disk must not end the whole cluster. */
  say(sentence: string): void {
    fs.appendFile(this.logFile, `${new Date().toISOString()} ${sentence}\n`, () => {});
  }

  /** The node's files also have the container images of the other slot, which a machine's helper mounts. */
  async #open(entry: FileEntry): Promise<UnpackedVersion> {
    const version = await this.#unpack(entry);
    const system = path.join(this.#versions, path.basename(this.#disk));
    fs.rmSync(system, { recursive: true, force: true });
    await run('cp', ['--archive', '--link', version.system, system]);
    fs.mkdirSync(path.join(system, earlierImagesOf(imagesDirectory)));
    const other = this.#list().find(({ slot }) => slot !== entry.slot);
    const earlier = other && (await this.#unpack(other).catch(() => null));
    if (earlier) carryImages(earlier.system, system, []);
    fs.writeFileSync(this.#paths.slot, entry.slot);
    fs.writeFileSync(this.#paths.kernelCommandLine, entry.commandLine);
    return { ...version, system };
  }

  #unpack({ verity }: FileEntry): Promise<UnpackedVersion> {
    return unpackVersion(verity, this.#versions);
  }

  #reset(): void {
    this.say('Erasing all data for a factory reset.');
    for (const name of fs.readdirSync(this.#disk))
      if (name !== slotsFolder) fs.rmSync(path.join(this.#disk, name), { recursive: true });
  }

  #list(): FileEntry[] {
    return listFileEntries({ ...devicePaths, ...this.#paths });
  }

  #at(name: string): string {
    return path.join(this.#paths.partitions, name);
  }
}
