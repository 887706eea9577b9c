/** A simulated Raspberry Pi 5: the builder's boot files, the real updater, and the firmware's model. */

import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import type { Test } from 'tap';
import { confirmUpdate } from '../../../../runtime/machine/updates/confirm.ts';
import { formatsLine } from '../../../../runtime/machine/updates/data-formats.ts';
import type { Device } from '../../../../runtime/machine/updates/device.ts';
import { installUpdate } from '../../../../runtime/machine/updates/install.ts';
import { startOf } from '../../../../runtime/machine/updates/testing/slots.ts';
import { makeContent, makeDevice, makeUpdate } from '../../../../runtime/machine/updates/testing/update.ts';
import { encodeDeviceTree } from '../../../base/formats/device-tree/device-tree.ts';
import { addSections } from '../../../base/formats/pe/pe.ts';
import { smallExecutable } from '../../../base/formats/pe/testing/small-executable.ts';
import { raspberryPi5Files, raspberryPi5UpdateFiles } from '../raspberry-pi-5.ts';
import { PiFirmware } from './pi-firmware.ts';

const healthy = { uptimeSeconds: 60, state: 'member', seesLeader: true, votersOnline: 1, voters: 1 } as const;

export class PiBoard {
  readonly firmware = new PiFirmware();
  readonly directory: string;
  readonly said: string[] = [];
  device: Device;

  private constructor() {
    const { device, directory } = makeDevice({ bootChain: 'pi-firmware' });
    this.device = device;
    this.directory = directory;
  }

  /** A board that runs version 1.0. */
  static async open(t: Test): Promise<PiBoard> {
    const board = new PiBoard();
    t.teardown(() => rmSync(board.directory, { recursive: true }));
    board.#write('efi/EFI/Linux/trivet-a.efi', kernelImageOf('1.0'));
    for (const file of await raspberryPi5Files(board.#kernelPackage('1.0'), kernelImageOf('1.0')))
      if ('content' in file) board.#write(`efi/${file.target}`, file.content);
    board.restart();
    return board;
  }

  /** Returns the version that starts. Throws unless all its parts are complete and belong together. */
  restart(): string {
    const { kernel, initrd, commandLine, tree } = this.firmware.start(this.device.paths.bootPartition, 'D0');
    const version = commandLine.replace('version=', '');
    assert.deepEqual(
      [kernel, String(initrd), tree],
      [kernelOf(version), `initrd ${version}`, treeOf(version, 'D0')],
    );
    const { root, verity } = makeContent(version);
    const has = (partition: string, bytes: Buffer) =>
      startOf(this.device, partition, bytes.length).equals(bytes);
    const slot = (['a', 'b'] as const).find(
      (one) => has(`root-${one}`, root) && has(`verity-${one}`, verity),
    );
    assert(slot, `no slot has the root of ${version}`);
    writeFileSync(this.device.paths.bootCount, Buffer.of(0, 0, 0, this.firmware.bootCount));
    this.device = { ...this.device, slot, image: { ...this.device.image, version } };
    return version;
  }

  cutPower(): string {
    this.firmware.cutPower();
    return this.restart();
  }

  /** Runs the health check that follows every start. */
  confirm(isHealthy = true): Promise<boolean> {
    let seconds = 0;
    return confirmUpdate(this.device, {
      look: async () => ({ agent: isHealthy ? healthy : null, networkDevices: 1 }),
      probeContacts: async () => ({}),
      selfContained: [],
      checkContainers: async () => ({ kind: 'started' }),
      now: () => seconds++,
      pause: async () => {},
      tell: (sentence) => this.said.push(sentence),
    });
  }

  async install(version: string, retry = false): Promise<void> {
    await installUpdate(await this.updateFile(version), this.device, { retry, tell: () => {} });
  }

  async updateFile(version: string): Promise<string> {
    const files: Record<string, Buffer> = {};
    for (const source of await raspberryPi5UpdateFiles(this.#kernelPackage(version), this.directory))
      files[source.path!] = readFileSync(source.file);
    const content = { ...makeContent(version), kernel: kernelImageOf(version), files };
    return this.#write('x.update', makeUpdate({ version, content }));
  }

  #kernelPackage(kernelVersion: string) {
    const trees = `usr/lib/modules/${kernelVersion}/dtb/broadcom`;
    this.#write(`${trees}/bcm2712-rpi-5-b.dtb`, encodeDeviceTree(treeOf(kernelVersion, 'C1')));
    this.#write(`${trees}/bcm2712-d-rpi-5-b.dtb`, encodeDeviceTree(treeOf(kernelVersion, 'D0')));
    return { packageTree: this.directory, kernelVersion };
  }

  #write(name: string, content: string | Uint8Array): string {
    const file = path.join(this.directory, name);
    mkdirSync(path.dirname(file), { recursive: true });
    writeFileSync(file, content);
    return file;
  }
}

function treeOf(version: string, revision: string) {
  return new Map([
    ['/', new Map([['model', Buffer.from(version)]])],
    ['/pinctrl', new Map([['compatible', Buffer.from(`${revision} ${version}`)]])],
  ]);
}

function kernelOf(version: string): Buffer {
  return Buffer.alloc(100_000, version).fill('ARMd', 56, 60);
}

function kernelImageOf(version: string): Buffer {
  // A shorter optional header leaves room for four more sections.
  const stub = smallExecutable((view) => {
    view.setUint16(84, 200, true);
    new Uint8Array(view.buffer).copyWithin(288, 328, 408);
  });
  return Buffer.from(
    addSections(stub, [
      { name: '.osrel', data: Buffer.from(`IMAGE_VERSION=${version}\n${formatsLine}\n`) },
      { name: '.cmdline', data: Buffer.from(`version=${version}\0`) },
      { name: '.initrd', data: Buffer.from(`initrd ${version}`) },
      { name: '.linux', data: kernelOf(version) },
    ]),
  );
}
