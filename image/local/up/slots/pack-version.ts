/**
 * Makes the three parts of a version for local nodes. The root is a tar archive with the agent and the
 * recipe's content. Its hash tree is a real one. The kernel image has only the sections that describe it.
 */

import { mkdir, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { localTarget } from '../../../../runtime/base/local-node.ts';
import { copiesName } from '../../../../runtime/machine/updates/copies/copy-format.ts';
import type { ImageFacts } from '../../../../runtime/machine/updates/device.ts';
import { hashBlockBytes } from '../../../../runtime/machine/updates/hash-tree.ts';
import { openCache } from '../../../base/cache/cache.ts';
import { temporaryDirectory } from '../../../base/cache/temporary.ts';
import { run } from '../../../base/process/run.ts';
import { developmentKeys } from '../../../builder/signing/development-keys.ts';
import { signerOf } from '../../../builder/signing/signer.ts';
import { hostArchitecture } from '../../../builder/tools/tools.ts';
import { describeRoot, fileSlotSources } from '../../../builder/updates/file-slot.ts';
import { writeCopies, writeUpdateWithCopies } from '../../../builder/updates/write-copies.ts';
import type { LocalRecipe } from '../read-local-recipe.ts';
import { type PackedVersion, packedFiles } from './unpack-version.ts';

/** Applies unless the recipe has `update.healthSeconds`, whose default allows for slow cards. */
const defaultHealthSeconds = 60;

/** Writes the update file of the recipe's version into a directory, and returns its path. */
export async function writeLocalUpdate(recipe: LocalRecipe, directory: string): Promise<string> {
  const cache = openCache();
  await using work = await temporaryDirectory(cache, 'building');
  const manifest = await packVersion(recipe, work.directory);
  const output = path.join(directory, `${recipe.image.fileName}.update`);
  await mkdir(directory, { recursive: true });
  await writeUpdateWithCopies({
    cache,
    isQuick: true,
    output,
    workDirectory: work.directory,
    manifest,
    sources: fileSlotSources(work.directory),
    sign: signerOf(await developmentKeys()).signFile,
  });
  return output;
}

/** Writes `root`, `verity`, `kernel` and the signed heads. Returns what a manifest says about them. */
export async function packVersion(recipe: LocalRecipe, directory: string) {
  const { name, version, osRelease, configuration } = recipe.image;
  const identity = { name, version, architecture: hostArchitecture.name, target: localTarget };
  const { healthSeconds = defaultHealthSeconds } = (recipe.written.update ?? {}) as {
    healthSeconds?: number;
  };
  const facts: ImageFacts = {
    ...identity,
    bootChain: 'systemd-boot',
    keys: 'development',
    publicKey: (await developmentKeys()).publicKeyPem,
    health: { seconds: healthSeconds },
  };
  await mkdir(directory, { recursive: true });
  const root = path.join(directory, 'root');
  await writeRoot(root, { ...(await recipe.makeContent()), facts, configuration }, recipe.agent);
  const manifest = { ...identity, rootHash: await describeRoot(directory, osRelease) };
  const sign = signerOf(await developmentKeys()).signFile;
  await writeCopies(
    { manifest, sources: fileSlotSources(directory), sign },
    path.join(directory, copiesName),
  );
  return manifest;
}

async function writeRoot(file: string, version: PackedVersion, agent: string): Promise<void> {
  await using links = await temporaryDirectory(openCache(), 'building');
  const at = (name: string): string => path.join(links.directory, name);
  await symlink(agent, at(packedFiles.agent));
  const images = [];
  for (const image of version.images) {
    const directory = `image-${image.name}`;
    await symlink(image.directory, at(directory));
    images.push({ ...image, directory });
  }
  await writeFile(at(packedFiles.description), JSON.stringify({ ...version, images }));
  const format = [
    `--record-size=${hashBlockBytes}`,
    '--sort=name',
    '--mtime=@0',
    '--owner=0',
    '--group=0',
    '--dereference',
  ];
  await run('tar', ['--create', ...format, '--file', file, '--directory', links.directory, '.']);
}
