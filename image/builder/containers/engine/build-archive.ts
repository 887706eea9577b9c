/**
 * Turns the image that an engine has built into an archive with one layer. The engine's own archive is not
 * kept, because its history has the values of `args`, and the dates of the run.
 */
import { mkdir, readdir, readFile, stat, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { blobName } from '../../../../runtime/base/image-archive/image-archive.ts';
import { type Cache, cached, cacheKey } from '../../../base/cache/cache.ts';
import { temporaryDirectory } from '../../../base/cache/temporary.ts';
import { takeTurn } from '../../../base/cache/turn.ts';
import { newDirectory, ownedByRoot, place } from '../../../base/file-tree/file-tree.ts';
import { writeArchive } from '../../../base/file-tree/write-archive.ts';
import { archiveDigest } from '../archive-digest.ts';
import { mergeLayers } from '../archive-image.ts';
import { placeFile } from '../debian-image.ts';
import { builtStage } from '../oci-layout.ts';
import { imageFiles, writeImage } from '../write-image.ts';
import { type PrivateContext, removeLogins } from './private-context.ts';
import { type EngineJob, runEngine } from './run-engine.ts';

const removedFile = 'removed.json';

/** Returns an archive in the cache. The engine runs each time, but saves only an image that is new. */
export async function buildArchive(
  job: Omit<EngineJob, 'workDirectory' | 'hidden'>,
  context: PrivateContext,
  cache: Cache,
) {
  await using work = await temporaryDirectory(cache, 'building');
  const { name, architecture } = job;
  // Builds of one image share a tag in the engine, by which the result is saved.
  await using _turn = await takeTurn(path.join(cache.directory, `.engine-${name}-${architecture.name}.turn`));
  const built = await runEngine({ ...job, hidden: context.hidden, workDirectory: work.directory });
  const key = cacheKey([name, architecture.name, built.id, context.logins]);
  const directory = await cached(cache, builtStage, key, async (result) => {
    const output = path.join(work.directory, 'merged');
    await mkdir(output);
    await using stack = new AsyncDisposableStack();
    const content = await mergeLayers(await built.save(stack), {
      architecture,
      workDirectory: work.directory,
    });
    await writeFile(
      path.join(result, removedFile),
      JSON.stringify(await removeLogins(content.root, context)),
    );
    await writeImage(content, { reference: name, architecture, sourceDateEpoch: 0, output });
    await packLayout(output, path.join(result, name));
  });
  const archive = path.join(directory, (await readdir(directory)).find((one) => one !== removedFile)!);
  // The logins of the context whose copies were removed from the image.
  const removed: readonly string[] = JSON.parse(await readFile(path.join(directory, removedFile), 'utf8'));
  return { archive, digest: await archiveDigest(archive), removed };
}

/**
 * Packs the files of `writeImage` as an OCI archive. Its name is `start` and a part of its digest, because
 * several versions and architectures share the directory of a build's output.
 */
async function packLayout(directory: string, start: string): Promise<void> {
  const at = (name: string): string => path.join(directory, name);
  const { digest, configDigest, diffId } = JSON.parse(await readFile(at(imageFiles.description), 'utf8'));
  const root = newDirectory();
  const add = async (name: string, partDigest: string): Promise<number> => {
    const content = { file: at(name), offset: 0, sizeBytes: (await stat(at(name))).size };
    place(root, blobName(partDigest), { kind: 'file', ownership: ownedByRoot(0o644), content });
    return content.sizeBytes;
  };
  await add(imageFiles.layer, diffId);
  await add(imageFiles.config, configDigest);
  const size = await add(imageFiles.manifest, digest);
  const manifests = [{ mediaType: 'application/vnd.oci.image.manifest.v1+json', digest, size }];
  placeFile(root, 'index.json', Buffer.from(JSON.stringify({ schemaVersion: 2, manifests })), 0o644);
  placeFile(root, 'oci-layout', Buffer.from('{"imageLayoutVersion":"1.0.0"}'), 0o644);
  await writeArchive(root, `${start}-${digest.replace('sha256:', '').slice(0, 12)}.oci.tar`, 0);
}
