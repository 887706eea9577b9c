/** Fetches, installs or builds what an image with the user's own code needs, and checks that code. */
import { createReadStream } from 'node:fs';
import path from 'node:path';
import type { Architecture } from '../../base/architecture.ts';
import { BuildError } from '../../base/build-error.ts';
import {
  checkOwnCommand,
  checkOwnFiles,
  type OwnFiles,
  readOwnFiles,
} from '../containers/checks/check-own-files.ts';
import { type Finding, reportFindings } from '../containers/checks/findings.ts';
import { findForeign, nameBinaries } from '../containers/checks/foreign-programs.ts';
import { buildArchive } from '../containers/engine/build-archive.ts';
import { type PrivateContext, surveyContext } from '../containers/engine/private-context.ts';
import { findDockerfile, findMissingEngine } from '../containers/engine/run-engine.ts';
import { inspectImage, type Libc } from '../containers/inspect-image.ts';
import { checkNodeVersion, warnAboutScripts } from '../containers/node/check-packages.ts';
import {
  findInstalled,
  type Installed,
  installPackages,
  type NodePlatform,
} from '../containers/node/install-packages.ts';
import { type NodeProject, readProject } from '../containers/node/read-project.ts';
import { releaseNodeMajor } from '../packages/mirrors/release.ts';
import type { BuildSource, RecipeImage } from '../recipe/images-schema.ts';
import type { OwnerSecrets } from '../secrets/owner-secrets.ts';
import type { Project } from '../secrets/project.ts';
import { findInStream, requireNoSecrets, requireNoSecretsInValue } from '../secrets/require-no-secrets.ts';
import { type ApplicationContext, atPlace } from './context.ts';
import { pullImage } from './pull-image.ts';

export interface Targets {
  /** The architecture for which images are made now. Null: download and build nothing. */
  readonly made: Architecture | null;
  /** The architectures of the devices. `trivet up` makes images for the computer instead. */
  readonly ofRecipe: readonly Architecture[];
  readonly secrets: OwnerSecrets;
  readonly project: Project;
}

/** Returns the image with everything that `makeImages` needs. */
export async function provideOwnImage(
  given: RecipeImage,
  targets: Targets,
  context: ApplicationContext,
): Promise<RecipeImage> {
  if (given.archive !== undefined) return given;
  if (given.build !== undefined) return provideBuilt(given, given.build, targets, context);
  return provideComposed(await withBase(given, targets, context), targets, context);
}

async function provideComposed(
  image: RecipeImage,
  targets: Targets,
  context: ApplicationContext,
): Promise<RecipeImage> {
  const { made, ofRecipe } = targets;
  const warn = (text: string): void => context.warn(`image ${image.name}: ${text}`);
  const project = image.node ? await readProject(path.resolve(context.directory, image.node.source)) : null;
  const aboutScripts = project && warnAboutScripts(project);
  if (aboutScripts) warn(aboutScripts);
  const libc = await libcOf(image, made, context);
  const read = async (architecture: Architecture): Promise<OwnFiles> => {
    const platform = { architecture, libc: libc ?? 'glibc' };
    const installed = project?.lockFile ? await providePackages(project, platform, made, context) : null;
    const options = { cache: context.cache, recipeDirectory: context.directory };
    const own = await readOwnFiles({ ...image, ...(installed && { installed }) }, options);
    // A base from Debian has nothing of the user, and `provideImages` searches a pulled one.
    await requireNoSecrets(targets.secrets.all, own.root, `the image ${image.name}`);
    requireNoSecretsInValue(targets.secrets.all, own.settings, `the command or environment of ${image.name}`);
    return own;
  };
  const findings: Finding[] = [];
  let result: OwnFiles | undefined;
  for (const architecture of ofRecipe) {
    const own = await read(architecture);
    findings.push(...(await checkOwnFiles(own, { architecture, libc, project })));
    // `makeImages` checks the command again. Here it is checked to fail early.
    findings.push(...(await checkOwnCommand(own, architecture)));
    if (architecture.name === made?.name) result = own;
  }
  if (project !== null && made === null && image.from === undefined)
    findings.push(...checkNodeVersion(project, releaseNodeMajor));
  reportFindings(image, findings, context.warn);
  if (made === null || result !== undefined) return result?.image ?? image;
  const local = await read(made);
  const foreign = findForeign(local.binaries, made, libc);
  if (foreign.length > 0)
    warn(`local nodes are ${made.name}, so these files need an emulator there: ${nameBinaries(foreign)}`);
  return local.image;
}

/**
 * Installs the packages for the image that is made now. The recipe's other architectures are only checked, so
 * a build with fixed inputs, and `trivet recipe check`, take their packages from the cache or return null.
 */
async function providePackages(
  project: NodeProject,
  platform: NodePlatform,
  made: Architecture | null,
  { cache, offline, lock, warn, onStep }: ApplicationContext,
): Promise<Installed | null> {
  const options = { cache, offline, locked: lock?.nodePackages ?? [] };
  const mayDownload = made !== null && !offline && lock === null;
  if (platform.architecture.name !== made?.name && !mayDownload)
    return findInstalled(project, platform, options);
  onStep?.(`Providing the npm packages of ${project.folder} for ${platform.architecture.name}.`);
  const installed = await installPackages(project, platform, options);
  if (options.locked.some(({ inputs, digest }) => inputs === installed.inputs && digest !== installed.digest))
    warn(
      'npm has installed other files than the lock file records: use --inputs, or the npm of the first build',
    );
  return installed;
}

/**
 * Returns null if it is unknown. The layers of a base are read only if Node packages depend on the answer.
 */
async function libcOf(
  { from, digest, node }: RecipeImage,
  architecture: Architecture | null,
  { cache }: ApplicationContext,
): Promise<Libc | null> {
  if (from === undefined) return 'glibc';
  if (node === undefined || architecture === null) return null;
  return (await inspectImage({ name: from, digest: digest!, architecture, cache })).readLibc();
}

export async function provideBuilt(
  image: RecipeImage,
  source: BuildSource,
  { made: architecture, project }: Pick<Targets, 'made' | 'project'>,
  { directory, environment, cache, warn, onStep }: ApplicationContext,
): Promise<RecipeImage> {
  const build = { ...source, context: path.resolve(directory, source.context) };
  if (architecture !== null) {
    onStep?.(`Building the image ${image.name}.`);
    const context = surveyContext(build, project);
    const onOutput = (line: string): void => onStep?.(`${image.name} | ${line}`);
    const job = { name: image.name, build, architecture, environment, onOutput };
    const { removed, ...built } = await buildArchive(job, context, cache);
    const variables = removed.filter((file) => !/\/\.(git|npmrc)$/.test(file));
    if (variables.length > 0) warn(project.describeLeftOut(variables));
    await requireNoKeys(built.archive, context, project);
    return { ...image, ...built, build: { context: source.context } };
  }
  findDockerfile(build);
  // Another computer may do the build.
  const missing = findMissingEngine(environment);
  if (missing !== null) warn(missing);
  return image;
}

/** Only the keys of the context count, because base images and packages bring keys of their own. */
async function requireNoKeys(archive: string, { keys }: PrivateContext, project: Project): Promise<void> {
  const file = keys.isEmpty ? undefined : await findInStream(keys, createReadStream(archive));
  if (file !== undefined)
    throw new BuildError('recipe', `${project.findKeys([file], 'Leave that out with ".dockerignore"')}.`);
}

export async function withBase(
  image: RecipeImage,
  { made, ofRecipe }: Pick<Targets, 'made' | 'ofRecipe'>,
  context: ApplicationContext,
): Promise<RecipeImage> {
  const { from: pull, digest: required } = image;
  if (pull === undefined || made === null) return image;
  const [digest] = await atPlace(pull, context, (own) =>
    pullImage({ pull, digest: required }, made, own, ofRecipe),
  );
  return { ...image, digest };
}
