/**
 * Builds a recipe with the target `linux`: an update, and the package that installs it on an ordinary Linux
 * system. The package is the executable, followed by the update.
 */
import { createReadStream, createWriteStream } from 'node:fs';
import { appendFile, rm, stat, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { pipeline } from 'node:stream/promises';
import { encodeTrailer } from '../../../runtime/machine/updates/package-file.ts';
import { newDirectory } from '../../base/file-tree/file-tree.ts';
import { placeBinary } from '../binary/binary.ts';
import type { ShippedExecutable } from '../binary/reuse-executable.ts';
import { makeAddonImages } from '../containers/addon-images.ts';
import { archivesOf, makeImages } from '../containers/make-images.ts';
import type { BuildContext } from '../context.ts';
import { signSums, sumsName } from '../disk/sums.ts';
import { sha256OfFile } from '../disk/write-disk.ts';
import { buildNative } from '../native/build.ts';
import { describeImage } from '../plan/image-description.ts';
import type { BuildReport } from '../report.ts';
import { withArchives } from '../root/erofs.ts';
import { readPackageFacts } from '../sbom/package-facts.ts';
import { billNames } from '../sbom/write.ts';
import { describeRoot, fileSlotSources } from '../updates/file-slot.ts';
import { writeUpdateWithCopies } from '../updates/write-copies.ts';
import {
  describeBuild,
  makeOutputDirectory,
  requireNoKeysInRoot,
  writeBillsOf,
  writeSources,
} from '../write-output.ts';
import { writeRootArchive } from './root-archive.ts';
import { writeDeb, writeRpm } from './wrappers.ts';

const kinds = { run: 'package', deb: 'for apt', rpm: 'for dnf and zypper', update: 'update file' } as const;
type Kind = keyof typeof kinds;

export interface PackageReport
  extends Awaited<ReturnType<typeof describeBuild>>,
    Pick<BuildReport, 'rootHash' | 'stages' | 'seconds'> {
  readonly files: Readonly<
    Record<Kind | 'sums' | 'lock' | 'recipe' | 'spdx' | 'cyclonedx' | 'files', string>
  >;
  readonly sizesBytes: Readonly<Record<Kind | 'root', number>>;
}

export async function buildPackage(
  options: BuildContext,
  compiling: Promise<ShippedExecutable>,
): Promise<PackageReport> {
  const { plan, signer, cache, lock, packageTree, progress, workDirectory, outputDirectory } = options;
  const { fileName } = plan;
  const named = {
    run: `${fileName}.run`,
    deb: `${fileName}.deb`,
    rpm: `${fileName}.rpm`,
    update: `${fileName}.update`,
    lock: `${fileName}.lock.json`,
    recipe: `${fileName}.recipe.yaml`,
    ...billNames(fileName),
  };
  const at = (name: string): string => path.join(outputDirectory, name);
  const images = await progress.stage('container images', () => makeAllImages(options));
  const binary = await progress.stage('executable', () => compiling);
  const root = path.join(workDirectory, 'root');
  const tree = path.join(workDirectory, 'tree');
  const rootHash = await progress.stage('archive', async () => {
    const description = describeImage(plan, signer);
    await writeRootArchive({ ...options, executable: binary.file, images, description, tree }, root);
    return await describeRoot(workDirectory, plan.osRelease);
  });
  await requireNoKeysInRoot(options, tree);

  // The report and the digests must exist only for a complete build.
  await makeOutputDirectory(outputDirectory);
  for (const name of ['build.json', sumsName, `${sumsName}.sig`]) await rm(at(name), { force: true });
  const { name, version, architecture, target } = plan;
  const manifest = { name, version, architecture: architecture.name, target: target.name, rootHash };
  const update = { ...options, manifest, sources: fileSlotSources(workDirectory) };
  // Like a disk image, the package installs machines that have no key yet. So the update in it is plain.
  const inner = path.join(workDirectory, 'update');
  await progress.stage('update', async () => {
    const { signFile, updateKey } = options.updateSigner;
    await writeUpdateWithCopies({ ...update, output: at(named.update), sign: signFile, updateKey });
    await writeUpdateWithCopies({ ...update, output: inner, sign: signer.signFile });
  });
  await progress.stage('package', async () => {
    await joinPackage(binary.file, inner, signer.publicKeyPem, at(named.run));
    const wrapped = { ...options, packageFile: at(named.run) };
    await Promise.all([writeDeb(wrapped, at(named.deb)), writeRpm(wrapped, at(named.rpm))]);
  });
  await progress.stage('bills', async () => {
    const packages = await readPackageFacts(cache, lock.base, packageTree);
    const files = withArchives(newDirectory(), archivesOf(images));
    const sha256 = await sha256OfFile(at(named.run));
    await writeBillsOf(options, { binary, images, files }, { sha256, packages, packed: [] });
  });
  await writeSources(options, named, { node: binary.nodeVersion, kernel: 'none' });
  await signSums(outputDirectory, Object.values(named), {}, signer);

  const sizeOf = async (kind: Kind) => (await stat(at(named[kind]))).size;
  const report: PackageReport = {
    ...(await describeBuild(options)),
    files: { ...named, sums: sumsName },
    rootHash,
    sizesBytes: {
      root: (await stat(root)).size,
      run: await sizeOf('run'),
      deb: await sizeOf('deb'),
      rpm: await sizeOf('rpm'),
      update: await sizeOf('update'),
    },
    stages: progress.times,
    seconds: progress.totalSeconds,
  };
  await writeFile(at('build.json'), `${JSON.stringify(report, null, 2)}\n`);
  return report;
}

async function makeAllImages(context: BuildContext) {
  const { plan, lock } = context;
  const { pause } = await buildNative(context);
  const own = await makeImages({ ...context, images: plan.images, packages: lock.images, pause });
  return [...own, ...(await makeAddonImages(context, lock.images))];
}

async function joinPackage(executable: string, update: string, publicKey: string, output: string) {
  await placeBinary(executable, output);
  const updateOffset = (await stat(output)).size;
  await pipeline(createReadStream(update), createWriteStream(output, { flags: 'a' }));
  await appendFile(output, encodeTrailer({ updateOffset, publicKey }));
}

/** Its last line is the package's path. */
export function formatPackageReport(
  { files, sizesBytes, keys, operators }: PackageReport,
  directory: string,
) {
  const row = (kind: Kind): string =>
    `  ${`${kinds[kind]} (.${kind})`.padEnd(34)} ${(sizesBytes[kind] / 1e6).toFixed(1).padStart(8)} MB`;
  return [
    '',
    ...(Object.keys(kinds) as Kind[]).map(row),
    '',
    `  keys       ${keys === 'development' ? 'development keys, which everybody has' : "the operator's"}`,
    ...operators.map(({ name, fingerprint }) => `  operator   ${name}, ${fingerprint}`),
    '',
    `${directory}/${files.run}`,
    '',
  ].join('\n');
}
