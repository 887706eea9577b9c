/**
 * Makes the dynamic executable with pkg, for comparison with the static one. pkg joins Node and the bundles
 * into one file. The file needs the system's shared libraries, and writes its SQLite addon to the disk.
 */
import { chmod, copyFile, link, mkdir, open, readdir, readFile, writeFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import path from 'node:path';
import { BuildError } from '../../base/build-error.ts';
import { buildEnvironment, run } from '../../base/process/run.ts';
import type { BuildContext } from '../context.ts';
import type { NodePackage } from './node-package.ts';

export interface PackageOptions extends Pick<BuildContext, 'checkout' | 'architecture' | 'workDirectory'> {
  readonly node: NodePackage;
  readonly version: string;
  /**
   * Holds all bundles, with `trivet.cjs`. pkg puts the name of this directory into the paths that the program
   * sees.
   */
  readonly bundleDirectory: string;
  readonly output: string;
}

/**
 * The directory in which pkg creates its temporary directory. pkg writes the path into the executable, so it
 * must be the same on every machine.
 */
const pkgTemporaryDirectory = '/tmp';
const pkgTemporaryName = /^\/tmp\/pkg-sea-([A-Za-z0-9]{6})\/sea-main\.js/;

export async function packageExecutable(options: PackageOptions): Promise<void> {
  const home = path.join(options.workDirectory, 'home');
  await offerNode(home, options);
  await writeManifest(options);
  const require = createRequire(path.join(options.checkout, 'package.json'));
  const pkgManifest = require.resolve('@yao-pkg/pkg/package.json');
  const pkg = path.join(path.dirname(pkgManifest), 'lib-es5/bin.js');
  await run(
    process.execPath,
    [
      pkg,
      '--sea',
      '-t',
      `node${options.node.version}-${options.architecture.pkgTarget}`,
      '-o',
      options.output,
      path.join(options.bundleDirectory, 'package.json'),
    ],
    { env: buildEnvironment({ HOME: home, TMPDIR: pkgTemporaryDirectory }), shownAs: 'pkg' },
  );
  await fixTemporaryName(options.output);
  await chmod(options.output, 0o755);
}

/**
 * Puts Node into pkg's cache, so that pkg does not download it. The `.ok` files tell pkg that the download is
 * complete and unpacked.
 */
async function offerNode(home: string, options: PackageOptions): Promise<void> {
  const name = `node-v${options.node.version}-${options.architecture.pkgTarget}`;
  const downloads = path.join(home, '.pkg-cache/sea');
  const binary = path.join(downloads, name, 'bin/node');
  await mkdir(path.dirname(binary), { recursive: true });
  const source = path.join(options.node.directory, 'bin/node');
  // A hard link avoids copying 120 MB if cache and checkout are on the same file system.
  await link(source, binary).catch(() => copyFile(source, binary));
  for (const mark of [`${name}.tar.gz`, `${name}.tar.gz.ok`, `${name}/bin/node.ok`]) {
    await writeFile(path.join(downloads, mark), '');
  }
}

async function writeManifest(options: PackageOptions): Promise<void> {
  // List every file, because pkg includes only the imports that it recognizes.
  const assets = (await readdir(options.bundleDirectory)).filter((name) => name !== 'trivet.cjs').sort();
  const manifest = { name: 'trivet', version: options.version, bin: 'trivet.cjs', pkg: { assets } };
  await writeFile(
    path.join(options.bundleDirectory, 'package.json'),
    `${JSON.stringify(manifest, null, 2)}\n`,
  );
}

/**
 * Overwrites the random name of pkg's temporary directory in the executable, so that the same input always
 * gives the same bytes. Node writes the path of `sea-main.js` into the executable, and this path contains
 * the name.
 */
async function fixTemporaryName(executable: string): Promise<void> {
  const content = await readFile(executable);
  const start = Buffer.from(`${pkgTemporaryDirectory}/pkg-sea-`);
  let found = 0;
  await using file = await open(executable, 'r+');
  for (let at = content.indexOf(start); at >= 0; at = content.indexOf(start, at + 1)) {
    if (!pkgTemporaryName.test(content.toString('latin1', at, at + 64))) continue;
    await file.write(Buffer.from('000000'), 0, 6, at + start.length);
    found += 1;
  }
  if (found !== 1) {
    throw new BuildError(
      'damaged-input',
      `The executable names pkg's temporary directory ${found} times instead of once; this version of pkg works differently.`,
    );
  }
}
