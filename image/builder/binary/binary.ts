/**
 * Builds the device's executable step by step. SQLite and the C library are linked into a second program, at
 * addresses above Node's (see static/link.ts). Then Node, this program and the bundles are merged into one
 * static file. The results of compiling, linking and merging are cached by their inputs.
 */
import { hash } from 'node:crypto';
import { chmod, copyFile, mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { commitOf } from '../../../runtime/base/version.ts';
import { encodeNotices, type Notices, noticesFile } from '../../../runtime/machine/licenses/notices.ts';
import { cached, cacheKey } from '../../base/cache/cache.ts';
import { temporaryDirectory } from '../../base/cache/temporary.ts';
import type { Progress } from '../../base/progress.ts';
import type { BuildContext } from '../context.ts';
import { writeAtomically } from '../disk/write-atomically.ts';
import { hostArchitecture } from '../tools/tools.ts';
import { makeApplication } from './application/application.ts';
import { bundleRuntime, type EntryPoints, type Linkage } from './bundle.ts';
import { addInstaller } from './installer.ts';
import { collectNotices } from './licenses/collect.ts';
import { lockedCheckout } from './locked-checkout.ts';
import { lockedPackage, lockFile } from './locked-package.ts';
import { type NodePackage, provideNode } from './node-package.ts';
import { packageExecutable } from './package-executable.ts';
import { addSchemas } from './schemas.ts';
import { linkBesideNode } from './static/link.ts';
import { mergeExecutable } from './static/merge.ts';
import { readNodeFacts } from './static/node-facts.ts';
import { compileSqlite } from './static/sqlite-objects.ts';
import { findToolchain, type Toolchain } from './static/toolchain.ts';

export interface BinaryOptions extends Pick<BuildContext, 'checkout' | 'architecture' | 'cache'> {
  readonly version: string;
  /** Default: that of the package lists in the cache. */
  readonly toolchain?: Toolchain;
  readonly offline?: boolean | undefined;
  /** Prints each step and its duration. */
  readonly progress?: Progress | undefined;
  /** Entry points to bundle instead of the runtime's. The tests give those of the example program. */
  readonly entryPoints?: EntryPoints | undefined;
  /**
   * Whether the executable can install itself on an ordinary Linux machine. An appliance does not need this.
   */
  readonly withInstaller?: boolean;
}

export interface Executable {
  /** A path in the cache: copy the file, do not change it. */
  readonly file: string;
  readonly nodeVersion: string;
  /**
   * The directory from which the second program (see static/link.ts) was linked: object files, generated
   * sources, and `link.sh` with the link command.
   */
  readonly objects: string;
  /** The directory of the original Node, with `bin/node`. */
  readonly node: string;
  /** The file with the application blob (see application/application.ts). */
  readonly application: string;
  /** The licences of all components of the executable. */
  readonly notices: Notices;
  /** The files that the bundles were made from, as absolute paths. */
  readonly sources: readonly string[];
}

/** Builds the static executable, and for comparison the same program with shared libraries, made by pkg. */
export async function buildBinary(options: BinaryOptions) {
  const executable = await buildExecutable(options);
  return { ...executable, dynamicFile: await buildDynamic(options) };
}

/** Builds the static executable, or takes it from the cache if its inputs have not changed. */
export async function buildExecutable(options: BinaryOptions): Promise<Executable> {
  const { architecture, cache, offline = false } = options;
  const node = await step(options, 'node', () => provideNode(options.checkout, cache, architecture, offline));
  await using sources = await lockedCheckout(options.checkout, cache, offline);
  const checkout = sources.directory;
  const toolchain =
    options.toolchain ?? (await step(options, 'compiler', () => findToolchain(architecture, cache)));
  const sqliteObjects = await step(options, 'sqlite', () =>
    compileSqlite({ checkout, cache, architecture, node, toolchain }),
  );
  const facts = readNodeFacts(
    await readFile(path.join(node.directory, 'bin/node')),
    architecture,
    `Node ${node.version} for ${architecture.name}`,
  );
  const linked = await step(options, 'link', () =>
    linkBesideNode({ cache, architecture, facts, toolchain, sqliteObjects }),
  );
  await using bundles = await step(options, 'bundle', () => makeBundles(options, checkout, 'static'));
  const notices = await step(options, 'licences', () =>
    collectNotices({
      checkout,
      version: options.version,
      node,
      bundledFiles: bundles.files,
      linked: toolchain.linked,
      data: bundles.data,
    }),
  );
  await writeFile(path.join(bundles.directory, noticesFile), encodeNotices(notices));
  if (options.withInstaller)
    await step(options, 'installer', () => addInstaller({ ...options, bundleDirectory: bundles.directory }));
  const directory = await step(options, 'merge', async () =>
    cached(cache, 'executable', await executableKey(bundles.directory, node, linked.file), async (output) => {
      await using work = await temporaryDirectory(cache, 'packaging');
      const application = path.join(output, applicationFile);
      await makeApplication({
        hostNode: await hostNode(options),
        bundleDirectory: bundles.directory,
        workDirectory: work.directory,
        output: application,
      });
      const merged = mergeExecutable({
        architecture,
        facts,
        linked: await readFile(linked.file),
        application: await readFile(application),
      });
      await writeFile(path.join(output, 'trivet'), merged);
      // Set the mode explicitly. The image gets the same mode, which must not depend on the user's umask.
      await chmod(path.join(output, 'trivet'), 0o755);
    }),
  );
  return {
    file: path.join(directory, 'trivet'),
    nodeVersion: node.version,
    objects: linked.objects,
    node: node.directory,
    application: path.join(directory, applicationFile),
    notices,
    sources: bundles.files,
  };
}

async function buildDynamic(options: BinaryOptions): Promise<string> {
  const { checkout, architecture, cache } = options;
  const node = await provideNode(checkout, cache, architecture);
  await using bundles = await makeBundles(options, checkout, 'dynamic');
  const key = cacheKey({
    bundles: await digestsOf(bundles.directory),
    node: node.integrity,
    architecture: architecture.name,
    version: options.version,
    // The result also depends on the versions of pkg's own dependencies, which only a checkout has.
    packageLock: await readFile(path.join(checkout, 'package-lock.json')).then(
      (content) => hash('sha256', content),
      () => null,
    ),
    packager: hash('sha256', await readFile(new URL('./package-executable.ts', import.meta.url))),
  });
  const directory = await step(options, 'pkg', () =>
    cached(cache, 'dynamic-executable', key, async (output) => {
      await using work = await temporaryDirectory(cache, 'packaging');
      await packageExecutable({
        ...options,
        node,
        bundleDirectory: bundles.directory,
        workDirectory: work.directory,
        output: path.join(output, 'trivet'),
      });
    }),
  );
  return path.join(directory, 'trivet');
}

/**
 * Copies an executable from the cache to the path that the user chose. An existing file is replaced, even if
 * it is being executed.
 */
export async function placeBinary(source: string, file: string): Promise<void> {
  await mkdir(path.dirname(file), { recursive: true });
  await writeAtomically(file, async (_, unfinished) => {
    await copyFile(source, unfinished);
    await chmod(unfinished, 0o755);
  });
}

function step<T>(options: BinaryOptions, name: string, work: () => Promise<T>): Promise<T> {
  return options.progress?.stage(`${options.architecture.name} ${name}`, work) ?? work();
}

/** The blob's file name, beside the executable in the cache. */
const applicationFile = 'application.blob';

/**
 * Makes the bundles in a temporary directory, which is deleted after use. The bundles are in the subdirectory
 * `trivet`, because pkg puts the name of the bundles' directory into the paths that the program sees.
 * @param checkout the directory with the sources and their packages; see locked-checkout.ts.
 * @returns also the bundled source `files`, and as `data` the components from which the data files come.
 */
async function makeBundles(options: BinaryOptions, checkout: string, linkage: Linkage) {
  const { cache } = options;
  const work = await temporaryDirectory(cache, 'bundling');
  const directory = path.join(work.directory, 'trivet');
  const files = await bundleRuntime({
    ...options,
    checkout,
    linkage,
    commit: commitOf(options.checkout),
    outputDirectory: directory,
  });
  const data = await addSchemas({ checkout, cache, bundleDirectory: directory, bundledFiles: files });
  return { directory, files, data, [Symbol.asyncDispose]: () => work[Symbol.asyncDispose]() };
}

async function executableKey(bundles: string, node: NodePackage, linkedFile: string): Promise<string> {
  return cacheKey({
    files: ['trivet', applicationFile],
    bundles: await digestsOf(bundles),
    node: node.integrity,
    // The name of a cached directory is a hash of its inputs.
    linked: path.basename(path.dirname(linkedFile)),
    application: await digestsOf(path.join(import.meta.dirname, 'application')),
    merge: await digestsOf(path.join(import.meta.dirname, 'static')),
    formats: await digestsOf(path.join(import.meta.dirname, '../../base/formats/elf')),
  });
}

/**
 * The Node that makes the blob: it runs on this machine, and has the same version as the Node that will read
 * the blob.
 */
async function hostNode(options: BinaryOptions): Promise<string> {
  const node = await provideNode(options.checkout, options.cache, hostArchitecture);
  const target = await lockedPackage(options.checkout, options.architecture.nodePackage);
  if (node.version !== target.version) {
    throw new Error(
      `${lockFile} names two versions of Node, ${node.version} and ${target.version}: name the same version for both architectures in package.json`,
    );
  }
  return path.join(node.directory, 'bin/node');
}

/** The digests of the files directly in a directory, without subdirectories. */
async function digestsOf(directory: string): Promise<readonly (readonly [string, string])[]> {
  const entries = await readdir(directory, { withFileTypes: true });
  const names = entries.filter((entry) => entry.isFile()).map((entry) => entry.name);
  return Promise.all(
    names
      .sort()
      .map(async (name) => [name, hash('sha256', await readFile(path.join(directory, name)))] as const),
  );
}
