/** Compiles one folder of sources to kernel modules: with DKMS if it has a dkms.conf, otherwise with make. */
import { existsSync } from 'node:fs';
import { readdir, readFile, rename, rm } from 'node:fs/promises';
import { availableParallelism } from 'node:os';
import path from 'node:path';
import { messageOf } from '../../../../runtime/base/message-of.ts';
import { BuildError } from '../../../base/build-error.ts';
import { type Cache, cached, cacheKey } from '../../../base/cache/cache.ts';
import { walk } from '../../../base/file-tree/file-tree.ts';
import { run } from '../../../base/process/run.ts';
import { readFolder, treeDigest } from '../../containers/read-folder.ts';
import { placeCopy, placeText } from '../../root/place.ts';
import { listTree } from '../../root/select.ts';
import { type KernelBuild, layOutBuildTree, machineOf, redirectPaths } from './build-tree.ts';

export interface DriverSource {
  /** The entry of `kernel.drivers`, for messages. */
  readonly title: string;
  readonly folder: string;
}

/** Raise this when a change of this folder changes the modules. */
const method = 2;
const buildFiles = /(^|\/)(Makefile[^/]*|GNUmakefile|Kbuild|configure|dkms\.conf|[^/]+\.(mk|sh))$/;
const errorLine = /\b(error|ERROR|Error!)[: ]|\*\*\* (?!\[)|not found$/;
const maxShownLines = 12;

/** Returns the contents of the modules, which are not signed yet. */
export async function compileDriver(
  cache: Cache,
  build: KernelBuild,
  source: DriverSource,
  onStart: () => void = () => {},
): Promise<readonly Buffer[]> {
  if (/[^\p{L}\p{N}_@+./-]/u.test(cache.directory))
    throw new BuildError(
      'directory',
      `kernel.drivers: the kernel's Makefiles cannot work in ${cache.directory}: set XDG_CACHE_HOME to a folder without spaces and special characters.`,
    );
  const tree = await readFolder(source.folder);
  const trees = Object.values(build.trees).map((one) => path.basename(one));
  const key = cacheKey({ method, trees, sources: await treeDigest(tree) });
  const directory = await cached(cache, 'drivers', key, async (output) => {
    onStart();
    const root = path.resolve(output, 'tree');
    const env = await layOutBuildTree(root, build);
    for (const { path: name, node } of walk(tree)) {
      // The folder may have modules for the developer's own kernel.
      if (node.kind === 'directory' || name.endsWith('.ko')) continue;
      if (node.kind === 'link' && /^(\/|\.\.(\/|$))/.test(targetOf(name, node.target)))
        throw new BuildError(
          'recipe',
          `kernel.drivers: ${name} in ${source.title} is a link to ${node.target}, outside the folder: copy that file into the folder.`,
        );
      await placeCopy(root, `driver/${name}`, path.join(source.folder, name));
      if (buildFiles.test(name)) await redirectPaths(root, `driver/${name}`);
    }
    const modules = await makeModules({ root, env, cache, build, source });
    for (const [index, module] of modules.entries()) {
      // The build id is a hash of the debug information, which differs between native and cross compilers.
      const words = ['--strip-debug', '--remove-section=.note.gnu.build-id', module, `${output}/${index}.ko`];
      await run(`${root}/usr/bin/objcopy`, words, { env, shownAs: 'objcopy' });
    }
    await rm(root, { recursive: true });
  });
  return await Array.fromAsync((await readdir(directory)).sort(), (name) =>
    readFile(path.join(directory, name)),
  );
}

function targetOf(link: string, target: string): string {
  return path.isAbsolute(target) ? target : path.join(path.dirname(link), target);
}

interface Job {
  readonly root: string;
  readonly env: Record<string, string>;
  readonly cache: Cache;
  readonly build: KernelBuild;
  readonly source: DriverSource;
}

/** Returns the paths of the modules. */
async function makeModules(job: Job): Promise<readonly string[]> {
  const { root, env, build, source } = job;
  const has = (name: string): boolean => existsSync(`${root}/driver/${name}`);
  if (!['dkms.conf', 'Kbuild', 'Makefile'].some(has))
    throw new BuildError(
      'recipe',
      `kernel.drivers: ${source.title} has no dkms.conf, Kbuild or Makefile: name the folder that has one.`,
    );
  const kernel = `${root}/usr/lib/modules/${build.kernelVersion}/build`;
  // Many Makefiles expect their own folder in $(PWD).
  const folders = ['M', 'PWD'].map((name) => `${name}=${root}/driver`);
  const forMake = ['-C', kernel, ...folders, `-j${availableParallelism()}`, 'modules'];
  const [program, words, results] = has('dkms.conf')
    ? ['bash', await prepareDkms(job), `${root}/var/lib/dkms`]
    : ['make', forMake, `${root}/driver`];
  const lines: string[] = [];
  const options = { env, cwd: root, shownAs: program, onLine: (line: string) => lines.push(line) };
  await run(`${root}/usr/bin/${program}`, words, options).catch(async (cause) => {
    throw await explainFailure(job, lines, cause);
  });
  const modules = (await listTree(results)).filter((file) => file.endsWith('.ko'));
  if (modules.length > 0) return modules.map((file) => path.join(results, file));
  throw new BuildError(
    'recipe',
    `kernel.drivers: ${source.title} makes no module: its Kbuild or Makefile needs a line such as "obj-m += NAME.o".`,
  );
}

/** Moves the sources to where DKMS expects them, which it does itself only for root. Returns its command. */
async function prepareDkms({ root, env, build, source }: Job): Promise<readonly string[]> {
  const script = '. ./dkms.conf >&2; echo "$PACKAGE_NAME/$PACKAGE_VERSION"';
  const bash = (...words: string[]) =>
    run(`${root}/usr/bin/bash`, words, { env, cwd: `${root}/driver`, shownAs: 'bash' });
  // DKMS would ignore the rest of the file, and so leave modules out.
  await bash('-n', 'dkms.conf').catch((cause: unknown) => {
    const [line = 'a syntax error'] = /line \d+: .*/.exec(messageOf(cause)) ?? [];
    throw new BuildError('recipe', `kernel.drivers: correct the dkms.conf of ${source.title}: ${line}`, {
      cause,
    });
  });
  const { stdout } = await bash('-c', script);
  const module = stdout.trim();
  if (!/^\w[\w.+-]*\/\w[\w.+~-]*$/.test(module))
    throw new BuildError(
      'recipe',
      `kernel.drivers: the dkms.conf of ${source.title} needs a PACKAGE_NAME and a PACKAGE_VERSION, such as grabber and 1.0. It has "${module}".`,
    );
  await rename(`${root}/driver`, `${root}/usr/src/${module.replace('/', '-')}`);
  const platform = `${build.kernelVersion}/${machineOf(build.architecture)}`;
  return [`${root}/usr/sbin/dkms`, 'build', module, '-k', platform];
}

async function explainFailure({ root, cache, build, source }: Job, printed: string[], cause: unknown) {
  const kernel = `Linux ${build.kernelVersion}`;
  const remedy = 'use another version of the driver, or change kernel.flavour or kernel.backports';
  if (printed.some((line) => line.includes('BUILD_EXCLUSIVE')))
    return new BuildError(
      'recipe',
      `kernel.drivers: the dkms.conf of ${source.title} rules out ${kernel} (BUILD_EXCLUSIVE): ${remedy}.`,
    );
  const logs = (await listTree(`${root}/var/lib/dkms`)).filter((file) => file.endsWith('/build/make.log'));
  const ofMake = await Array.fromAsync(logs, (file) => readFile(`${root}/var/lib/dkms/${file}`, 'utf8'));
  const lines = (ofMake.length > 0 ? ofMake.join('').trimEnd().split('\n') : printed).map((line) =>
    line.replaceAll(root, '').replace(/^\/(driver|var\/lib\/dkms\/[^/]+\/[^/]+\/build)\//, ''),
  );
  const log = 'failed-driver.log';
  await placeText(cache.directory, log, `${lines.join('\n')}\n`);
  const errors = lines.filter((line) => errorLine.test(line));
  const shown = errors.length > 0 ? errors.slice(0, maxShownLines) : lines.slice(-maxShownLines);
  return new BuildError(
    'command-failed',
    [
      `kernel.drivers: ${source.title} does not compile for ${kernel}: ${remedy}.`,
      ...shown.map((line) => `  ${line.slice(0, 300)}`),
      ...(ofMake.length > 0
        ? []
        : ['If the driver needs its own make command, name it in a dkms.conf, as MAKE[0].']),
      `The whole output is in ${path.join(cache.directory, log)}.`,
    ].join('\n'),
    { cause },
  );
}
