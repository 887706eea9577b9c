/**
 * Writes the output of a build: the disk image in its formats, the update file, bills of materials, the
 * complete recipe, the lock file, the signed digests, and the report.
 */

import { copyFile, mkdir, rm, stat, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { writeFileDurably } from '../../runtime/base/files/durable.ts';
import { sectorSize } from '../../runtime/base/formats/gpt/layout.ts';
import { extensionOf, extraFormats } from '../../runtime/base/formats/names.ts';
import { commitOf } from '../../runtime/base/version.ts';
import { operatorFingerprint } from '../../runtime/cluster/operator/operator-key.ts';
import { withoutCredentials } from '../../runtime/components/rollout/source-credentials.ts';
import { copiesName } from '../../runtime/machine/updates/copies/copy-format.ts';
import { version as builderVersion } from '../base/checkout.ts';
import { readDirectory } from '../base/file-tree/read-directory.ts';
import { SideJobs } from '../base/process/side-jobs.ts';
import { addSlotFile } from './boot/esp.ts';
import { deviceTreeDirectory, deviceTreeFiles } from './boot/raspberry-pi.ts';
import { raspberryPi5UpdateFiles } from './boot/raspberry-pi-5.ts';
import { archivesOf } from './containers/make-images.ts';
import { listNodePackages } from './containers/node/list-packages.ts';
import type { BuildContext } from './context.ts';
import { writeBlockMap } from './disk/block-map.ts';
import { compressImage, headCuts } from './disk/compress.ts';
import { writeFormat } from './disk/formats.ts';
import { type DiskLayout, layOutDisk } from './disk/partitions.ts';
import { virtualSizeOf } from './disk/plan-formats.ts';
import { signSums, sumsName } from './disk/sums.ts';
import { sha256OfFile, writeDisk } from './disk/write-disk.ts';
import { buildInstaller } from './installer/build-installer.ts';
import type { ImageParts } from './make-parts.ts';
import { devicePackages } from './packages/inputs.ts';
import { packagesBeyond } from './packages/lock.ts';
import { releaseNumber } from './packages/mirrors/release.ts';
import { unpackPackages } from './packages/unpack.ts';
import type { ImagePlan } from './plan/plan.ts';
import { formatResolvedRecipe } from './recipe/resolve.ts';
import type { BuildReport, OptionalFormat } from './report.ts';
import { packedPrograms } from './root/engine.ts';
import type { BillInput } from './sbom/components.ts';
import { type PackageFacts, readPackageFacts } from './sbom/package-facts.ts';
import { type ProvenanceOptions, recordFiles } from './sbom/provenance.ts';
import { billNames, writeBills } from './sbom/write.ts';
import { readOwnerSecrets } from './secrets/owner-secrets.ts';
import { requireNoSecrets } from './secrets/require-no-secrets.ts';
import { digestOfRoot } from './signing/root-documents.ts';
import { writeCopies, writeUpdateWithCopies } from './updates/write-copies.ts';
import type { UpdateSource } from './updates/write-update.ts';

export interface PublishOptions extends BuildContext {
  readonly parts: ImageParts;
  readonly formats: readonly OptionalFormat[];
}

type Files = BuildReport['files'];
type Digests = BuildReport['sha256'];

/**
 * Writes all output files, and returns the report. The report and the digests must exist only for a complete
 * image. So the old report and digests are removed first, and the new ones are written last.
 */
export async function publishImage(options: PublishOptions): Promise<BuildReport> {
  const { plan, parts, formats, signer, outputDirectory: out } = options;
  await requireNoKeysInRoot(options, parts.tree);
  await makeOutputDirectory(out);
  const stale = [...extraFormats, 'iso' as const].map((format) => `${plan.fileName}.${extensionOf(format)}`);
  for (const name of ['build.json', sumsName, `${sumsName}.sig`, ...stale])
    await rm(path.join(out, name), { force: true });
  const files = outputNames(plan, formats);
  const layout = layOutDisk({ ...plan, root: parts.root });
  await writeImage(options, files, layout);
  await using jobs = new SideJobs();
  // This thread is free while others compress.
  const rawDigest = jobs.add(sha256OfFile(path.join(out, files.raw)));
  await writeCompressed(options, files, layout);
  await writeUpdateFile(options, files);
  const sha256 = await writeFormats(options, files, layout, await rawDigest);
  await writeDocuments(options, files, sha256);
  // SHA256SUMS lists neither itself nor the report, which contains the times of the build. So a rebuild gives
  // the same SHA256SUMS, and the original signature is valid for it.
  const { sums: _, ...named } = files;
  const known = Object.entries(sha256).map(([kind, digest]) => [
    files[kind as keyof Digests] ?? kind,
    digest,
  ]);
  await signSums(out, Object.values(named), Object.fromEntries(known), signer);
  const report = await reportOf(options, files, sha256);
  await writeFile(path.join(out, 'build.json'), `${JSON.stringify(report, null, 2)}\n`);
  return report;
}

/** A new directory is private, because system images and packages have the cluster's secret. */
export async function makeOutputDirectory(directory: string): Promise<void> {
  await mkdir(directory, { recursive: true, mode: 0o700 });
}

/** The last check, on all files that a machine gets. They may have only the secrets that it needs. */
export async function requireNoKeysInRoot(
  { parsed: { recipe }, recipeDirectory, progress }: BuildContext,
  tree: string,
): Promise<void> {
  await progress.stage('search for keys', async () => {
    const { keys } = readOwnerSecrets({ directory: recipeDirectory, recipe, environment: process.env });
    await requireNoSecrets(keys, await readDirectory(tree), 'the system');
  });
}

async function writeImage(options: PublishOptions, files: Files, layout: DiskLayout): Promise<void> {
  const { parts, progress, outputDirectory: out } = options;
  const { root, espFile } = parts;
  const raw = path.join(out, files.raw);
  const contents = { esp: espFile, 'root-a': root.dataFile, 'verity-a': root.hashFile };
  await progress.stage('disk', async () => {
    await addCopies(options);
    await writeDisk(raw, layout, contents, parts.bios);
    await writeBlockMap(path.join(out, files.bmap), raw, layout, contents);
  });
}

async function writeCompressed(options: PublishOptions, files: Files, layout: DiskLayout): Promise<void> {
  const {
    parts: { root },
    cache,
    progress,
    isQuick,
    outputDirectory: out,
  } = options;
  const cuts = Object.entries({
    esp: headCuts,
    'root-a': rootCuts(root),
    'verity-a': [root.hashBytes],
  }).flatMap(([name, offsets]) => [0, ...offsets].map((offset) => offsetOf(layout, name) + offset));
  await progress.stage('compress', () =>
    compressImage(cache, path.join(out, files.raw), path.join(out, files.zst), { cuts, isQuick }),
  );
}

function rootCuts({ layerEnds, dataBytes }: ImageParts['root']): readonly number[] {
  return [...headCuts, ...layerEnds, dataBytes].filter((offset) => offset <= dataBytes);
}

async function writeUpdateFile(options: PublishOptions, files: Files): Promise<void> {
  const { signer, workDirectory } = options;
  const { signFile: sign, updateKey } = options.updateSigner;
  const hasSameCopies = sign === signer.signFile && updateKey === signer.updateKey;
  const output = path.join(options.outputDirectory, files.update);
  await options.progress.stage('update', async () =>
    writeUpdateWithCopies(
      { ...options, ...(await describeSlot(options)), output, sign, updateKey },
      hasSameCopies ? path.join(workDirectory, copiesName) : undefined,
    ),
  );
}

/** A machine that is flashed with this version can then pass it on, like one that has installed it. */
async function addCopies(options: PublishOptions): Promise<void> {
  const { tools, parts, signer, workDirectory } = options;
  const file = path.join(workDirectory, copiesName);
  const keys = { sign: signer.signFile, updateKey: signer.updateKey };
  await writeCopies({ ...(await describeSlot(options)), ...keys }, file);
  await addSlotFile(tools, parts.espFile, file);
}

async function describeSlot(options: PublishOptions) {
  const { name, version, architecture, target } = options.plan;
  const { root, ukiFile } = options.parts;
  const sources: readonly UpdateSource[] = [
    { kind: 'root', file: root.dataFile, cuts: rootCuts(root) },
    { kind: 'verity', file: root.hashFile },
    { kind: 'kernel', file: ukiFile, cuts: headCuts },
    ...(await slotFiles(options)),
  ];
  const { rootHash } = root;
  return {
    sources,
    manifest: { name, version, architecture: architecture.name, target: target.name, rootHash },
  };
}

/** @returns the digests of the disk image in every format, and of its block map. */
async function writeFormats(
  options: PublishOptions,
  files: Files,
  layout: DiskLayout,
  sha256: string,
): Promise<Digests> {
  const { plan, formats, progress } = options;
  const at = (name: string): string => path.join(options.outputDirectory, name);
  const raw = at(files.raw);
  const source = { raw, sha256, sourceDateEpoch: plan.sourceDateEpoch };
  for (const format of formats) {
    const output = at(files[format]!);
    await progress.stage(format, () =>
      format === 'iso'
        ? buildInstaller({ ...options, ...plan.installer!, layout, output })
        : writeFormat(format, output, {
            ...source,
            sizeBytes: virtualSizeOf(format, plan, options.parsed.recipe.sizes.disk),
          }),
    );
  }
  return progress.stage('digests', async () => ({
    raw: source.sha256,
    zst: await sha256OfFile(at(files.zst)),
    bmap: await sha256OfFile(at(files.bmap)),
    ...(await byFormat(formats, (format) => sha256OfFile(at(files[format]!)))),
  }));
}

/**
 * Writes the bills of materials, the files for booting the image without its boot loader, and the files for
 * rebuilding the image.
 */
async function writeDocuments(options: PublishOptions, files: Files, sha256: Digests): Promise<void> {
  const { parts, cache, lock, packageTree, extraTree, outputDirectory: out } = options;
  const at = (name: string): string => path.join(out, name);
  await options.progress.stage('bills', async () => {
    const packages = [
      ...(await readPackageFacts(cache, lock.base, packageTree)),
      ...(extraTree === null
        ? []
        : await readPackageFacts(cache, packagesBeyond(lock.extra, lock.base), extraTree)),
    ];
    await writeBillsOf(options, parts, { sha256: sha256.raw, packages, packed: packedPrograms(packageTree) });
  });
  await copyFile(parts.kernelFile, at(files.kernel));
  await copyFile(parts.initrdFile, at(files.initrd));
  await writeFile(at(files.cmdline), `${parts.commandLine}\n`);
  await writeSources(options, files, { node: parts.binary.nodeVersion, kernel: parts.modules.kernelVersion });
}

/**
 * Writes the bills of materials of an image or a package.
 * @param parts `files` has at least the files of the container images
 * @param system its Debian packages
 */
export async function writeBillsOf(
  context: BuildContext,
  { binary, images, files }: Pick<ImageParts, 'binary' | 'images' | 'files'>,
  system: Pick<BillInput, 'sha256' | 'packages'> & Pick<ProvenanceOptions, 'packed'>,
): Promise<void> {
  const { plan } = context;
  const input = {
    image: plan,
    sha256: system.sha256,
    release: releaseNumber,
    packages: [...system.packages, ...(await readImageFacts(context, images))],
    integrities: context.lock.npm,
    nodePackages: await listNodePackages(plan.images, context.cache, context.recipeDirectory),
    builderVersion,
    notices: binary.notices.components,
    sourceDateEpoch: plan.sourceDateEpoch,
  };
  const records = await recordFiles({
    ...system,
    files,
    images: new Map(archivesOf(images).map(({ directory }, index) => [directory, images[index]!.reference])),
    recipeFiles: plan.files.map((file) => file.path),
  });
  await writeBills(context.outputDirectory, input, records);
}

/** Writes the files with which the build can be repeated. */
export async function writeSources(
  { plan, parsed, lock, outputDirectory }: BuildContext,
  files: Pick<Files, 'lock' | 'recipe'>,
  versions: { readonly node: string; readonly kernel: string },
): Promise<void> {
  const at = (name: string): string => path.join(outputDirectory, name);
  await writeFile(at(files.lock), `${JSON.stringify({ ...lock, ...versions }, null, 2)}\n`);
  // The recipe has the cluster's secret, so only its owner may read it.
  writeFileDurably(at(files.recipe), formatResolvedRecipe(parsed, plan), 0o600);
  // An engine does not build the same bytes twice, so the recipe beside the image names its result.
  for (const { build, archive } of plan.images)
    if (build && archive) await copyFile(archive, at(path.basename(archive)));
}

/** Describes the packages that are used only in container images. */
async function readImageFacts({ cache, lock }: BuildContext, images: ImageParts['images']) {
  const known = [...lock.base, ...lock.extra];
  const facts: PackageFacts[] = [];
  for (const { name, packages } of lock.images) {
    const own = packagesBeyond(packages, known);
    // The lock file also names the packages of addons that were left out.
    if (own.length === 0 || !images.some((image) => image.name === name)) continue;
    facts.push(...(await readPackageFacts(cache, own, await unpackPackages(cache, packages, 'image-trees'))));
    known.push(...own);
  }
  return facts;
}

async function reportOf(options: PublishOptions, files: Files, sha256: Digests): Promise<BuildReport> {
  const { plan, parts, lock, progress, formats } = options;
  const sizeOf = async (file: string): Promise<number> => (await stat(file)).size;
  const published = (name: string): Promise<number> => sizeOf(path.join(options.outputDirectory, name));
  return {
    ...(await describeBuild(options)),
    files,
    rootHash: parts.root.rootHash,
    sha256,
    sizesBytes: {
      binary: await sizeOf(parts.binary.file),
      root: parts.root.dataBytes,
      verity: parts.root.hashBytes,
      kernel: await sizeOf(parts.kernelFile),
      initrd: await sizeOf(parts.initrdFile),
      uki: await sizeOf(parts.ukiFile),
      raw: await published(files.raw),
      zst: await published(files.zst),
      update: await published(files.update),
      ...(await byFormat(formats, (format) => published(files[format]!))),
    },
    slot: { sizeBytes: plan.slotBytes, freeBytes: plan.slotBytes - parts.root.dataBytes },
    packages: devicePackages(lock).length,
    kernelVersion: parts.modules.kernelVersion,
    stages: progress.times,
    seconds: progress.totalSeconds,
  };
}

/** Returns the fields that the reports of images and of packages share. */
export async function describeBuild(options: BuildContext) {
  const { plan, recipeFile } = options;
  return {
    format: 1 as const,
    name: plan.name,
    version: plan.version,
    architecture: plan.architecture.name,
    keys: options.signer.kind,
    operators: (options.parsed.recipe.operators ?? []).map(({ name, key }) => {
      return { name, fingerprint: operatorFingerprint(key) };
    }),
    updates: updatesOf(options),
    recipe: { name: path.basename(recipeFile), sha256: await sha256OfFile(recipeFile) },
    commit: commitOf(options.checkout),
  };
}

function updatesOf({ plan, signer }: BuildContext): BuildReport['updates'] {
  const { source, channel } = plan.updates;
  if (source === null || signer.updateRoot === undefined) return null;
  return { source: withoutCredentials(source), channel, root: digestOfRoot(signer.updateRoot) };
}

function outputNames(plan: ImagePlan, formats: readonly OptionalFormat[]): Files {
  return {
    ...Object.fromEntries(formats.map((format) => [format, `${plan.fileName}.${extensionOf(format)}`])),
    raw: `${plan.fileName}.raw`,
    zst: `${plan.fileName}.raw.zst`,
    update: `${plan.fileName}.update`,
    bmap: `${plan.fileName}.raw.bmap`,
    sums: sumsName,
    lock: `${plan.fileName}.lock.json`,
    recipe: `${plan.fileName}.recipe.yaml`,
    ...billNames(plan.fileName),
    kernel: 'kernel',
    initrd: 'initrd',
    cmdline: 'cmdline',
  };
}

function offsetOf(layout: DiskLayout, name: string): number {
  return layout.partitions.find((partition) => partition.name === name)!.firstLba * sectorSize;
}

/** Returns an object with the result of `look` for each format. */
async function byFormat<T>(
  formats: readonly OptionalFormat[],
  look: (format: OptionalFormat) => Promise<T>,
): Promise<{ readonly [Format in OptionalFormat]?: T }> {
  return Object.fromEntries(await Promise.all(formats.map(async (format) => [format, await look(format)])));
}

/**
 * Returns the device trees for the update file. Only Raspberry Pis need them. A disk has two slots,
 * each for one version of the system. The boot partition has a folder with device trees for each slot.
 */
async function slotFiles({ plan, parts, workDirectory }: PublishOptions): Promise<readonly UpdateSource[]> {
  const kernel = parts.boardKernel;
  if (plan.target.bootChain === 'pi-firmware') return raspberryPi5UpdateFiles(kernel, workDirectory);
  if (plan.target.bootChain !== 'u-boot') return [];
  const trees = await deviceTreeFiles(kernel);
  return trees.map(({ name, source }) => ({
    kind: 'file',
    path: `${deviceTreeDirectory}/${name}`,
    file: source,
  }));
}
