/** Makes the read-only files of local nodes: programs, container images, and the files from the recipe. */

import { spawnSync } from 'node:child_process';
import { readFile, rename } from 'node:fs/promises';
import path from 'node:path';
import type { Cache } from '../../base/cache/cache.ts';
import { run } from '../../base/process/run.ts';
import {
  extractImage,
  imagesDirectory,
  type MadeImage,
  makeImages,
} from '../../builder/containers/make-images.ts';
import type { ImagePackages } from '../../builder/packages/lock.ts';
import { warnAboutImagePackages } from '../../builder/packages/package-warnings.ts';
import type { ImagePlan } from '../../builder/plan/plan.ts';
import { debianPackagesOf } from '../../builder/recipe/images-schema.ts';
import { addCertificates } from '../../builder/root/certificates.ts';
import { placeCopy, placeDirectory, placeText } from '../../builder/root/place.ts';
import { placeExpectedFiles } from '../../builder/root/skeleton.ts';
import { hostArchitecture } from '../../builder/tools/tools.ts';
import { listImageFolders } from './live-change.ts';
import { placeMallocTrim } from './malloc-trim.ts';
import {
  linkTree,
  placeNodePrograms,
  provideAddonImages,
  provideNodePrograms,
  providePackages,
} from './node-programs.ts';
import { dnsSocketsProgram, placeCompiled } from './place-compiled.ts';

/** The part of a node's files that comes from the recipe. */
export interface NodeContent extends Pick<ImagePlan, 'osRelease' | 'certificates' | 'settings'> {
  readonly images: readonly MadeImage[];
}

export interface SystemOptions {
  readonly cache: Cache;
  readonly content: NodeContent;
  readonly running?: string | undefined;
}

const imageFiles = path.join(import.meta.dirname, '../../builder/root/files');
/** `trivet up --watch` asks Debian only once, so an edit waits for no mirror and changes no other image. */
const resolvedPackages = new Map<string, ImagePackages['packages']>();
const engineSettings = 'usr/lib/trivet/containerd.toml';

export async function placeNodeSystem(system: string, options: SystemOptions): Promise<void> {
  const { cache, content: image } = options;
  const programs = await provideNodePrograms(cache);
  await placeNodePrograms(system, programs);
  await placeCopy(system, 'usr/bin/node', process.execPath, { shared: true });
  await placeMallocTrim(system, cache);
  await placeCompiled(system, cache, dnsSocketsProgram);
  await placeCopy(system, 'usr/lib/trivet/boot-node.sh', path.join(import.meta.dirname, 'boot-node.sh'));
  const systemctl = await readFile(path.join(import.meta.dirname, 'systemctl.sh'), 'utf8');
  await placeText(system, 'usr/bin/systemctl', systemctl, 0o755);
  await placeDirectory(system, 'usr/lib/modules');
  await placeText(
    system,
    engineSettings,
    adaptEngine(await readFile(path.join(imageFiles, engineSettings), 'utf8')),
  );
  await placeExpectedFiles(system);
  for (const file of [
    'etc/passwd',
    'etc/group',
    'etc/hosts',
    'usr/lib/trivet/run-engine',
    'usr/lib/trivet/containers.sysctl',
  ])
    await placeCopy(system, file, path.join(imageFiles, file));
  await placeText(system, 'etc/os-release', image.osRelease);
  await addCertificates(system, image.certificates);
  for (const { path: file, content, mode } of image.settings)
    if (file.startsWith('/usr/lib/trivet/')) await placeText(system, file, content, mode);
  // A node sees only `usr`. boot-node.sh copies the other directories from there.
  await placeDirectory(system, 'usr/share/factory');
  for (const name of ['etc', 'opt'])
    await rename(path.join(system, name), path.join(system, 'usr/share/factory', name));
  await placeImages(system, options);
}

/** Changes the image's configuration of containerd, so that it works on any machine. */
function adaptEngine(settings: string): string {
  return (
    settings
      .replace(/^ *sandbox_image = /m, `  restrict_oom_score_adj = ${!mayLowerOomScore()}\n$&`)
      // Syncing would flush the whole disk of this machine after each layer.
      .replace('image_pull_with_sync_fs = true', '')
  );
}

export async function makeNodeContent(
  cache: Cache,
  image: ImagePlan,
  recipeDirectory: string,
  onStep?: (text: string) => void,
): Promise<NodeContent> {
  const warn = (text: string): void => void process.stderr.write(`warning: ${text}\n`);
  const { pause } = await provideNodePrograms(cache);
  const packages: ImagePackages[] = [];
  for (const one of image.images) {
    const names = debianPackagesOf(one);
    if (names === undefined) continue;
    const key = JSON.stringify([names, image.components]);
    if (!resolvedPackages.has(key)) {
      onStep?.(`Fetching the packages of the image ${one.name}.`);
      resolvedPackages.set(key, await providePackages(cache, names, image.components));
    }
    packages.push({ name: one.name, packages: resolvedPackages.get(key)! });
  }
  for (const warning of await warnAboutImagePackages(cache, image.images, packages)) warn(warning);
  const images = await makeImages({
    warn,
    images: image.images,
    packages,
    pause,
    recipeDirectory,
    architecture: hostArchitecture,
    sourceDateEpoch: image.sourceDateEpoch,
    cache,
    onStep,
  });
  return { osRelease: image.osRelease, certificates: image.certificates, settings: image.settings, images };
}

async function placeImages(
  system: string,
  { cache, content: { images }, running }: SystemOptions,
): Promise<void> {
  const directory = path.join(system, imagesDirectory);
  const unpacked = running === undefined ? [] : listImageFolders(running);
  await placeDirectory(system, imagesDirectory);
  for (const made of images) {
    const same = unpacked.find(({ description }) => description === made.description);
    if (same) await run('cp', ['--archive', '--link', same.folder, path.join(directory, made.name)]);
    else await extractImage(made, directory);
  }
  await linkTree(directory, await provideAddonImages(cache));
}

/** Build machines may forbid it. containerd must not try it there, or no pod would start. */
function mayLowerOomScore(): boolean {
  return spawnSync('sh', ['-c', 'echo -998 >/proc/self/oom_score_adj']).status === 0;
}
