/**
 * Installs the locked production packages of a Node project for a platform, with the user's npm. The result
 * is one archive in the cache, under its digest, so that the lock file and `--export-inputs` can name it.
 */
import { createReadStream, existsSync } from 'node:fs';
import { mkdir, readFile, stat, writeFile } from 'node:fs/promises';
import path from 'node:path';
import type { Architecture } from '../../../base/architecture.ts';
import { BuildError } from '../../../base/build-error.ts';
import { cacheKey } from '../../../base/cache/cache.ts';
import { temporaryDirectory } from '../../../base/cache/temporary.ts';
import { writeArchive } from '../../../base/file-tree/write-archive.ts';
import { runNpm } from '../../../base/process/npm.ts';
import type { BuildContext } from '../../context.ts';
import { hasBlob, recallTag, rememberTag, storeBlob } from '../../registry/blob-store.ts';
import type { Libc } from '../inspect-image.ts';
import { readFolder } from '../read-folder.ts';
import { digestOf } from '../write-image.ts';
import { localFilesOf, type NodeProject } from './read-project.ts';

export interface NodePlatform {
  readonly architecture: Architecture;
  readonly libc: Libc;
}

export interface Installed {
  /** The hash of the platform and of the files that npm has read. */
  readonly inputs: string;
  readonly digest: string;
}

export interface InstallOptions extends Pick<BuildContext, 'cache' | 'offline'> {
  /** The installations that the build's lock file names. */
  readonly locked: readonly Installed[];
}

/** Part of `inputs`. Increase it if a code change makes another archive from the same files. */
const format = 1;

/** Returns npm's name of the processor. */
export function cpuOf({ pkgTarget }: Architecture): string {
  return pkgTarget.replace('linux-', '');
}

/** Returns an installation from the cache, or null. Downloads nothing. */
export async function findInstalled(
  project: NodeProject,
  platform: NodePlatform,
  { cache, locked }: InstallOptions,
): Promise<Installed | null> {
  const inputs = inputsOf(await readInstallFiles(project), platform);
  const digest = [
    locked.find((one) => one.inputs === inputs)?.digest,
    await recallTag(cache, `npm ${inputs}`).catch(() => undefined),
  ].find((one) => one !== undefined && hasBlob(cache, one));
  return digest === undefined ? null : { inputs, digest };
}

/** @throws BuildError, whose message continues a line that names the image */
export async function installPackages(
  project: NodeProject,
  platform: NodePlatform,
  options: InstallOptions,
): Promise<Installed> {
  const known = await findInstalled(project, platform, options);
  if (known !== null) return known;
  const { cache, offline } = options;
  const files = await readInstallFiles(project);
  await using work = await temporaryDirectory(cache, 'packaging');
  const [scratch, archive] = [path.join(work.directory, 'app'), path.join(work.directory, 'packages.tar')];
  // The settings can hold a registry's token, so they are private, and are no part of `inputs`.
  const settings = await readFile(path.join(project.folder, '.npmrc')).catch(() => '');
  for (const [name, bytes] of [...files, ['.npmrc', settings] as const]) {
    await mkdir(path.dirname(path.join(scratch, name)), { recursive: true, mode: 0o700 });
    await writeFile(path.join(scratch, name), bytes);
  }
  await runNpm(npmArguments(platform, offline), { cwd: scratch }).catch((error: BuildError) => {
    throw explainFailure(error, project);
  });
  // npm's hidden lock file differs between its versions, and names the registry.
  const keeps = (name: string) => /(^|\/)node_modules\//.test(name) && !name.endsWith('/.package-lock.json');
  const tree = await readFolder(scratch, { keeps, visits: () => true });
  const installed = {
    inputs: inputsOf(files, platform),
    digest: `sha256:${await writeArchive(tree, archive, 0)}`,
  };
  await storeBlob(cache, { ...installed, size: (await stat(archive)).size }, createReadStream(archive));
  await rememberTag(cache, `npm ${installed.inputs}`, installed.digest);
  return installed;
}

async function readInstallFiles(project: NodeProject): Promise<ReadonlyMap<string, Buffer>> {
  const files = new Map<string, Buffer>();
  for (const name of ['package.json', project.lockFile!, ...localFilesOf(project)]) {
    const file = path.join(project.folder, name);
    if (!existsSync(file) || !(await stat(file)).isFile())
      throw new BuildError(
        'recipe',
        `${project.lockFile} refers to ${name}, which is not a file: restore it, or run "npm install" in ${project.folder}.`,
      );
    files.set(name, await readFile(file));
  }
  return files;
}

function inputsOf(files: ReadonlyMap<string, Buffer>, { architecture, libc }: NodePlatform): string {
  return cacheKey([
    format,
    architecture.name,
    libc,
    [...files].map(([name, bytes]) => [name, digestOf(bytes)]),
  ]);
}

function npmArguments({ architecture, libc }: NodePlatform, offline: boolean): readonly string[] {
  const platform = ['--os=linux', `--cpu=${cpuOf(architecture)}`, `--libc=${libc}`];
  // These options override settings of the user that would change the result.
  const fixed = ['--include=optional', '--bin-links', '--no-engine-strict', '--prefix=.'];
  const network = [
    '--no-audit',
    '--no-fund',
    '--no-update-notifier',
    offline ? '--offline' : '--prefer-offline',
  ];
  return ['ci', '--omit=dev', '--ignore-scripts', ...platform, ...fixed, ...network];
}

function explainFailure(cause: BuildError, { folder, lockFile }: NodeProject): BuildError {
  const failure = (code: BuildError['code'], text: string) => new BuildError(code, text, { cause });
  if (cause.code === 'missing-tool')
    return failure(
      'missing-tool',
      'the packages of "node" are installed by npm, which is missing: install npm.',
    );
  if (cause.message.includes('only-if-cached'))
    return failure(
      'offline',
      'the packages of the project are not in the cache: build once without --offline.',
    );
  // npm ends this error with its usage text.
  if (/npm help ci|in sync/.test(cause.message))
    return failure(
      'recipe',
      `${lockFile} does not match package.json: run "npm install --package-lock-only" in ${folder}.`,
    );
  const output = cause.message.split('\n').slice(1).join('\n');
  return failure(
    'command-failed',
    `npm could not install the packages: try "npm ci" in ${folder}.\n${output}`,
  );
}
