/**
 * Makes a unified kernel image: systemd's stub with kernel, initrd and command line as sections
 * (uapi-group.org, "Unified Kernel Image"). The command line contains the root hash, which binds the kernel
 * to its root file system.
 */

import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { messageOf } from '../../../runtime/base/message-of.ts';
import { BuildError } from '../../base/build-error.ts';
import { addSections } from '../../base/formats/pe/pe.ts';
import type { BuildContext } from '../context.ts';
import { addSectionsForBios } from './bios/section.ts';
import { loadersSection } from './loader-digests.ts';

export interface UkiOptions extends Pick<BuildContext, 'architecture' | 'packageTree'> {
  readonly kernel: Uint8Array;
  readonly kernelVersion: string;
  readonly initrd: Uint8Array;
  readonly commandLine: string;
  readonly osRelease: string;
  /** The disk's boot loaders that lack our signature. */
  readonly loaders?: readonly Uint8Array[];
}

export async function buildUki(options: UkiOptions): Promise<Uint8Array> {
  const stubFile = path.join(options.packageTree, 'usr/lib/systemd/boot/efi', options.architecture.bootStub);
  const stub = await readFile(stubFile);
  try {
    const sections = [
      ...loadersSection(options.loaders ?? []),
      { name: '.osrel', data: Buffer.from(options.osRelease) },
      { name: '.cmdline', data: Buffer.from(`${options.commandLine}\0`) },
      { name: '.uname', data: Buffer.from(options.kernelVersion) },
      { name: '.initrd', data: options.initrd },
      { name: '.linux', data: options.kernel },
    ];
    if (!options.architecture.hasBios) return addSections(stub, sections);
    const version = /^IMAGE_VERSION=(.*)$/m.exec(options.osRelease)?.[1] ?? '';
    return addSectionsForBios(stub, sections, { version, commandLine: options.commandLine });
  } catch (cause) {
    const reason = messageOf(cause);
    throw new BuildError(
      'damaged-input',
      `No kernel image can be made from ${path.basename(stubFile)}: ${reason}`,
      { cause },
    );
  }
}
