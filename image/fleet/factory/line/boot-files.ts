/**
 * Takes an installer apart for a start over the network. The machine gets the installer's kernel, and one
 * initrd that also has the files of the medium, so that it needs no driver to load them.
 */
import { hash } from 'node:crypto';
import { readFile, stat, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { factoryProtocol } from '../../../../runtime/machine/installer/factory-protocol.ts';
import type { InstallerManifest } from '../../../../runtime/machine/installer/medium.ts';
import { architectureOf } from '../../../base/architecture.ts';
import { BuildError } from '../../../base/build-error.ts';
import { encodeCpio } from '../../../base/formats/cpio/cpio.ts';
import { readSections } from '../../../base/formats/pe/pe.ts';
import { installerImage } from '../../../builder/installer/needs.ts';
import { runTool, type Tools } from '../../../builder/tools/tools.ts';

export interface BootFiles {
  readonly kernel: string;
  readonly initrd: string;
  readonly commandLine: string;
  readonly version: string;
  /** Differs between two builds of the same version. */
  readonly imageId: string;
  readonly startsFromBios: boolean;
}

/** A BIOS machine must hold the initrd in its lowest 2 GiB, together with the kernel. */
const maxIsoBytes = 1.5 * 2 ** 30;

/** @throws BuildError */
export async function unpackInstaller(tools: Tools, iso: string, directory: string): Promise<BootFiles> {
  const at = (name: string): string => path.join(directory, name);
  const refuse = (why: string) => new BuildError('not-an-image', `${iso} ${why}`);
  if ((await stat(iso)).size > maxIsoBytes)
    throw refuse('has more than 1.5 GiB, which a machine cannot load over the network. Use a stick.');
  const xorriso = (...words: string[]) =>
    runTool(tools, 'xorriso', ['-no_rc', '-osirrox', 'on', '-indev', `stdio:${iso}`, ...words]);
  const extract = async (name: string): Promise<Buffer> => {
    await xorriso('-extract', `/${name}`, at(name));
    return await readFile(at(name));
  };
  const manifest = JSON.parse(String(await extract('installer.json'))) as InstallerManifest;
  if (manifest.factoryProtocol !== factoryProtocol)
    throw refuse('was built by another version of Trivet. Build it again with this one.');
  if (manifest.loader !== architectureOf('x86_64').removableMediaPath)
    throw refuse('is not for x86_64. Install such machines with a stick, or by UEFI HTTP boot.');
  // A prepared installer also has the bundles of all machines, so only these files are taken.
  const files = [];
  for (const name of Object.keys(manifest.contents))
    files.push({
      kind: 'file',
      name: `medium/${name}`,
      executable: false,
      data: await extract(name),
    } as const);
  await xorriso('-extract_boot_images', at('boot'));
  await runTool(tools, 'mcopy', ['-i', at('boot/gpt_part2_efi.img'), `::${installerImage}`, at('uki')]);
  const sectionOf = sectionsOf(await readFile(at('uki')));
  await writeFile(at('kernel'), sectionOf('.linux'));
  const medium = encodeCpio([{ kind: 'directory', name: 'medium' }, ...files], 0);
  await writeFile(at('initrd'), [medium, sectionOf('.initrd')]);
  return {
    kernel: at('kernel'),
    initrd: at('initrd'),
    commandLine: String(sectionOf('.cmdline')).replace(/\0+$/, ''),
    version: manifest.title,
    imageId: hash('sha256', JSON.stringify(manifest.contents)).slice(0, 16),
    startsFromBios: manifest.bios !== undefined,
  };
}

function sectionsOf(image: Buffer): (name: string) => Buffer {
  return (name) => {
    const { rawOffset, rawSize, virtualSize } = readSections(image).find((one) => one.name === name)!;
    return image.subarray(rawOffset, rawOffset + Math.min(rawSize, virtualSize));
  };
}
