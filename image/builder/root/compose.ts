/** Builds the root file system of one image from the base, the executable, and the recipe's additions. */

import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { BuildError } from '../../base/build-error.ts';
import { type MadeImage, placeDescriptions } from '../containers/make-images.ts';
import type { BuildContext } from '../context.ts';
import type { InputLock } from '../packages/lock.ts';
import { contentOf } from '../recipe/file-schema.ts';
import { runTool } from '../tools/tools.ts';
import { addCertificates } from './certificates.ts';
import { addCopyrights, type PackageSource } from './copyrights.ts';
import { addLibraries } from './libraries.ts';
import { placeNativePrograms } from './native-programs.ts';
import { placeCopy, placeLink, placeText, placeTree } from './place.ts';
import { listTree } from './select.ts';
import { placeSkeleton } from './skeleton.ts';
import { withoutUnusedFirmware } from './wifi-firmware.ts';

export interface ComposeOptions extends BuildContext {
  /** The content of `/usr/lib/trivet/image.json`. */
  readonly description: string;
  /** The finished base tree. */
  readonly base: string;
  /** The container images. Only their descriptions are added here: `makeRootFileSystem` adds their files. */
  readonly images: readonly MadeImage[];
  /** The C program for the pods' network and volumes. */
  readonly native: string;
  readonly binary: string;
  /** The licences of everything in the executable. */
  readonly licensesText: string;
  /** The files with which a machine updates its boot loader, by their paths in the root. */
  readonly bootLoader: Readonly<Record<string, string | Uint8Array>>;
  readonly output: string;
}

const documentation = /^usr\/share\/(doc|man|info|lintian|locale|bash-completion|bug)\b/;
const driverSources = /^usr\/src\//;

/**
 * Fills `output`, which must not exist yet. Most files in it are hard links into the cache, so they must not
 * be changed.
 */
export async function composeRoot(options: ComposeOptions): Promise<void> {
  const { plan, output, base } = options;
  await placeTree(output, base, { shared: true });
  await placeSkeleton(output);
  if (options.extraTree !== null) await addExtraPackages(options, options.extraTree);
  for (const file of plan.baseFiles) await placeCopy(output, file, path.join(options.packageTree, file));
  await addLibraries(output, plan.baseFiles, [options.packageTree], plan.architecture);
  await placeCopy(output, 'usr/bin/trivet', options.binary, { shared: true });
  await addLibraries(output, ['usr/bin/trivet'], [options.packageTree], plan.architecture);
  await placeNativePrograms(output, options.native);
  await placeDescriptions(output, options.images);
  await addCopyrights(output, sourcesOf(options));
  await placeText(output, 'usr/share/doc/trivet/copyright', options.licensesText);
  await placeText(output, 'usr/lib/trivet/image.json', options.description, 0o600);
  for (const [file, content] of Object.entries(options.bootLoader)) await placeText(output, file, content);
  await placeText(output, 'usr/lib/os-release', plan.osRelease);
  await placeLink(output, 'etc/os-release', '../usr/lib/os-release');
  for (const file of plan.settings) {
    await placeText(output, file.path.slice(1), file.content, file.mode);
  }
  for (const { path: link, target } of plan.links) await placeLink(output, link.slice(1), target);
  await addCertificates(output, plan.certificates);
  for (const file of plan.files)
    await placeText(output, file.path.slice(1), contentOf(file), Number.parseInt(file.mode, 8));
  for (const unit of plan.enabledUnits) await enableUnit(output, unit);
  await placeText(output, 'etc/trivet/config.yaml', plan.configuration, 0o600);
}

/**
 * Copies the extra packages completely, except for their documentation, and creates the users that they
 * declare.
 */
async function addExtraPackages(options: ComposeOptions, extraTree: string): Promise<void> {
  const { output, plan } = options;
  const all = (await listTree(extraTree)).filter(
    (file) => !documentation.test(file) && !(plan.hasExternalDrivers && driverSources.test(file)),
  );
  const files = withoutUnusedFirmware(all, plan);
  for (const file of files) await placeCopy(output, file, path.join(extraTree, file), { shared: true });
  // A library of these packages may be found only through such a link.
  for (const link of plan.links.filter((one) => /\.so\.\d+$/.test(one.path)))
    await placeLink(output, link.path.slice(1), link.target);
  await addLibraries(output, files, [options.packageTree], plan.architecture);
  if (!files.some((file) => file.startsWith('usr/lib/sysusers.d/'))) return;
  for (const file of ['etc/passwd', 'etc/group', 'etc/shadow']) {
    // systemd-sysusers rewrites these files. Copy them first, because they are shared with the cache.
    await placeText(output, file, await readFile(path.join(output, file), 'utf8'));
  }
  await runTool(options.tools, 'systemd-sysusers', [`--root=${output}`]);
  await placeText(output, 'etc/shadow', await readFile(path.join(output, 'etc/shadow'), 'utf8'), 0o600);
}

async function enableUnit(tree: string, unit: string): Promise<void> {
  const template = unit.replace(/@.*\./, '@.');
  const files = new Set(await listTree(path.join(tree, 'usr/lib/systemd/system')));
  if (!files.has(template)) {
    throw new BuildError(
      'recipe',
      `enable: no package of this image has the unit ${unit} in /usr/lib/systemd/system: add the package that has it to "packages".`,
    );
  }
  await placeLink(tree, `usr/lib/systemd/system/multi-user.target.wants/${unit}`, `../${template}`);
}

/** The image's Debian packages, including those whose files are only in the initrd or the kernel image. */
function sourcesOf({ lock, packageTree, extraTree }: BuildContext): readonly PackageSource[] {
  const names = (packages: InputLock['base']): readonly string[] => packages.map(({ name }) => name);
  const base = { tree: packageTree, packages: names(lock.base) };
  return extraTree === null ? [base] : [base, { tree: extraTree, packages: names(lock.extra) }];
}
