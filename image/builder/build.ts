/**
 * The build from start to end: recipe, plan, keys, packages and tools, the parts of the disk, and all output
 * files. The build runs none of the programs that it puts into the image, and needs no privileges.
 */

import { chmod } from 'node:fs/promises';
import path from 'node:path';
import { type ExtraFormat, extraFormats } from '../../runtime/base/formats/names.ts';
import { type ArchitectureName, architectureOf } from '../base/architecture.ts';
import { BuildError } from '../base/build-error.ts';
import { openCache } from '../base/cache/cache.ts';
import { sweepCache } from '../base/cache/sweep.ts';
import { temporaryDirectory } from '../base/cache/temporary.ts';
import { version as builderVersion, checkout } from '../base/checkout.ts';
import { SideJobs } from '../base/process/side-jobs.ts';
import type { Progress } from '../base/progress.ts';
import { findPrevious, readPrevious } from './application/previous/read-previous.ts';
import { describeRemovals } from './application/previous/removals.ts';
import { resolveApplication } from './application/resolve-application.ts';
import { provideExecutable, type ShippedExecutable } from './binary/reuse-executable.ts';
import type { Toolchain } from './binary/static/toolchain.ts';
import type { BuildContext } from './context.ts';
import { checkFormats } from './disk/plan-formats.ts';
import { buildPackage, type PackageReport } from './linux-package/build-package.ts';
import { makeParts } from './make-parts.ts';
import { exportInputs, importInputs } from './packages/export.ts';
import { devicePackages, openImagePackages, provideInputs } from './packages/inputs.ts';
import { readLock } from './packages/lock.ts';
import { warnAboutPackages } from './packages/package-warnings.ts';
import { imageNameOf, planImage } from './plan/plan.ts';
import { readRecipe } from './recipe/parse.ts';
import type { Recipe } from './recipe/schema.ts';
import { requireOperators, requireWindow, warnAbout } from './recipe/warnings.ts';
import type { BuildReport } from './report.ts';
import { chooseBuildKeys, type KeyOptions } from './signing/build-keys.ts';
import type { Signer } from './signing/signer.ts';
import { publishImage } from './write-output.ts';

export interface BuildOptions extends KeyOptions {
  readonly recipeFile: string;
  /** One of the recipe's architectures. Optional if the recipe has only one. */
  readonly architecture?: ArchitectureName;
  readonly outputDirectory: string;
  readonly lockFile: string | null;
  /** The version to compare with. Default: the last one in `outputDirectory`. */
  readonly previousFile?: string | undefined;
  readonly offline: boolean;
  /** A folder from which the lock file's downloads are taken. */
  readonly inputsDirectory?: string | undefined;
  /** A folder into which all downloads are copied. */
  readonly exportDirectory?: string | undefined;
  /**
   * The signer to use instead of one made from the keys directory. A rebuild for verification sets this
   * field, because it has no private keys.
   */
  readonly signer?: Signer | undefined;
  /** Formats to write besides the raw image; null for those in the recipe. */
  readonly formats: readonly ExtraFormat[] | null;
  /** Compress `.raw.zst` and the update file only lightly. The raw image is the same. */
  readonly isQuick?: boolean;
  readonly progress: Progress;
}

const developmentKeysWarning =
  'signed with the development keys, which everybody has: this image is only for trying';

const plainWarning =
  'the update file is not encrypted, so it reveals the enrolment secret, your passwords, and the key of later updates: let only your machines get it';

const openMachineWarning =
  'data.encrypt protects a disk only outside of its machine: inside the machine, the TPM gives the key to any system that Secure Boot allows. So switch Secure Boot on, and sign with your own keys';

/** Builds the image into `outputDirectory` and replaces the files of an earlier build. */
export async function buildImage(options: BuildOptions): Promise<BuildReport | PackageReport> {
  const { progress, recipeFile, lockFile, offline } = options;
  const cache = openCache();
  const warn = (text: string): void => progress.warn(text);
  const read = await readRecipe(recipeFile);
  // In a rebuild for verification, the recipe beside the image has all that it takes from the keys.
  const { located, signer, updateSigner } =
    options.signer === undefined
      ? await chooseBuildKeys(read, recipeFile, options, warn)
      : { located: read, signer: options.signer, updateSigner: options.signer };
  const lock = lockFile === null ? null : await readLock(lockFile);
  const { inputsDirectory, exportDirectory } = options;
  if (lock !== null && inputsDirectory !== undefined)
    await progress.stage('inputs', () => importInputs(lock, cache, inputsDirectory));
  const architecture = architectureOf(options.architecture ?? located.recipe.architecture[0]!);
  const access = { cache, offline, environment: process.env, warn };
  const previous = await (options.previousFile === undefined
    ? findPrevious(options.outputDirectory, imageNameOf(located.recipe, builderVersion, architecture), access)
    : readPrevious(options.previousFile, access));
  const keyDirectory = typeof options.keys === 'object' ? options.keys?.directory : null;
  const packagesOf = openImagePackages({ cache, offline, lock }, (recipe) =>
    planImage({ ...located, recipe }, builderVersion, options.architecture),
  );
  const onStep = (text: string): void => progress.step(text);
  const application = { ...access, architecture, lock, previous, keyDirectory, packagesOf, onStep };
  const resolve = () => resolveApplication(located, recipeFile, application);
  const { pins, removals, ...parsed } = await (fetchesApplication(located.recipe)
    ? progress.stage('application', resolve)
    : resolve());
  if (removals && removals.deleted.length + removals.kept.length > 0) warn(describeRemovals(removals));
  for (const warning of warnAbout(parsed.recipe)) progress.warn(warning);
  requireOperators(parsed.recipe);
  requireWindow(parsed.recipe);
  if (signer.kind === 'development') {
    progress.warn(developmentKeysWarning);
    if (parsed.recipe.data.encrypt !== undefined) progress.warn(openMachineWarning);
  } else if (updateSigner.updateKey === undefined) progress.warn(plainWarning);
  const plan = planImage(parsed, builderVersion, options.architecture);
  const chosenFormats =
    options.formats ?? extraFormats.filter((name) => parsed.recipe.formats.includes(name));
  const isPackage = plan.target.name === 'linux';
  if (isPackage && chosenFormats.length > 0)
    throw new BuildError(
      'usage',
      '--format is for disk images: leave it out. A package is always written as .run, .deb and .rpm.',
    );
  checkFormats(chosenFormats, plan, parsed.recipe.sizes.disk);
  await sweepCache(cache);
  await using jobs = new SideJobs();
  let compiling: Promise<ShippedExecutable> | undefined;
  const compile = (toolchain: Toolchain): Promise<ShippedExecutable> => {
    compiling ??= jobs.add(
      provideExecutable({
        checkout,
        architecture,
        version: plan.version,
        cache,
        toolchain,
        offline,
        withInstaller: isPackage,
      }),
    );
    return compiling;
  };
  const inputs = await progress.stage(
    'packages',
    () => provideInputs({ plan, cache, lockFile, offline, warn, onToolchain: compile }),
    (value) => `${devicePackages(value.lock).length} packages, ${value.fetched} fetched`,
  );
  for (const warning of await warnAboutPackages(cache, parsed.recipe, inputs.lock)) progress.warn(warning);
  if (exportDirectory !== undefined)
    await progress.stage(
      'export',
      () => exportInputs({ ...inputs.lock, ...pins }, { cache, offline }, exportDirectory),
      (sizeBytes) => `${Math.round(sizeBytes / 1e6)} MB in ${exportDirectory}`,
    );
  await using work = await temporaryDirectory(cache, 'building');
  // The root and its archives have the cluster's secret.
  await chmod(work.directory, 0o700);
  const { sourceDateEpoch } = plan;
  const context: BuildContext = {
    ...inputs,
    checkout,
    cache,
    offline,
    recipeFile,
    recipeDirectory: path.dirname(recipeFile),
    parsed,
    plan,
    architecture,
    sourceDateEpoch,
    encryptsData: plan.dataEncryption !== undefined,
    signer,
    updateSigner,
    lock: { ...inputs.lock, ...pins },
    tools: { tree: inputs.toolTree, sourceDateEpoch },
    workDirectory: work.directory,
    outputDirectory: options.outputDirectory,
    isQuick: options.isQuick ?? false,
    progress,
    warn,
  };
  if (isPackage) return await buildPackage(context, compile(inputs.toolchain));
  return await publishImage({
    ...context,
    parts: await makeParts(context, compile(inputs.toolchain)),
    formats: [
      ...chosenFormats,
      // A rebuild for verification has no key to sign an installer.
      ...(plan.installer && options.signer === undefined ? ['iso' as const] : []),
    ],
  });
}

function fetchesApplication({ images, charts, kustomize, compose, pullImages }: Recipe): boolean {
  return (
    compose !== undefined ||
    pullImages ||
    charts.length + kustomize.length > 0 ||
    images.some((one) => one.pull ?? one.from ?? one.node ?? one.build)
  );
}
