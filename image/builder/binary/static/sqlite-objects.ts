/**
 * Compiles SQLite and better-sqlite3 to object files. The sources and settings come from the npm package,
 * whose prebuilt shared library is not used.
 */
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { BuildError } from '../../../base/build-error.ts';
import { cached, cacheKey } from '../../../base/cache/cache.ts';
import { buildEnvironment, run } from '../../../base/process/run.ts';
import type { BuildContext } from '../../context.ts';
import { lockedPackage } from '../locked-package.ts';
import type { NodePackage } from '../node-package.ts';

export interface SqliteOptions
  extends Pick<BuildContext, 'checkout' | 'cache' | 'architecture' | 'toolchain'> {
  readonly node: NodePackage;
}

/**
 * Compiler flags for objects that are linked into a program, not into a shared library. Most flags come from
 * better-sqlite3's own build. We replace that build's -O3 by -O2, because -O3 takes a third longer to
 * compile, and SQLite's authors recommend -O2. Each function and variable gets its own section, so that the
 * linker can leave out unused ones.
 */
const shared = ['-O2', '-DNDEBUG', '-fno-pie', '-fno-plt', '-ffunction-sections', '-fdata-sections'];
const cFlags = [...shared, '-std=c99', '-w', '-D_GNU_SOURCE'];
const cxxFlags = [
  ...shared,
  '-std=c++20',
  '-w',
  '-fno-exceptions',
  '-fno-rtti',
  '-fvisibility=hidden',
  '-DNAPI_VERSION=10',
  '-DNAPI_DISABLE_CPP_EXCEPTIONS',
  '-DNODE_API_SWALLOW_UNTHROWABLE_EXCEPTIONS',
];

/** The directory with `sqlite3.o` and `better_sqlite3.o`. */
export async function compileSqlite(options: SqliteOptions): Promise<string> {
  const { checkout, toolchain } = options;
  const modules = path.join(checkout, 'node_modules');
  const source = path.join(modules, 'better-sqlite3');
  const defines = parseDefines(await readFile(path.join(source, 'deps/defines.gypi'), 'utf8')).map(
    (define) => `-D${define}`,
  );
  const key = cacheKey({
    sources: await Promise.all(
      ['better-sqlite3', 'node-addon-api'].map((name) => lockedPackage(checkout, name)),
    ),
    headers: options.node.integrity,
    cFlags,
    cxxFlags,
    defines,
    toolchain: toolchain.identity,
    architecture: options.architecture.name,
  });
  return cached(options.cache, 'sqlite-objects', key, async (directory) => {
    const compile = (program: string, file: string, flags: readonly string[]): Promise<unknown> =>
      // Keep paths of this machine out of the objects.
      run(
        program,
        [...flags, `-ffile-prefix-map=${modules}=.`, '-c', path.join(source, file), '-o', objectName(file)],
        { cwd: directory, env: buildEnvironment() },
      );
    const headers = [
      path.join(options.node.directory, 'include/node'),
      path.join(modules, 'node-addon-api'),
      ...['deps/sqlite3', 'src'].map((name) => path.join(source, name)),
    ];
    await Promise.all([
      compile(toolchain.c, 'deps/sqlite3/sqlite3.c', [...cFlags, ...defines]),
      compile(toolchain.cxx, 'src/better_sqlite3.cpp', [...cxxFlags, ...headers.map((name) => `-I${name}`)]),
    ]);
  });
}

function objectName(file: string): string {
  return `${path.parse(file).name}.o`;
}

/** Extensions that the datastore does not use. They are a quarter of SQLite. */
const unused = /^SQLITE_ENABLE_(FTS|GEOPOLY|RTREE)/;

/** Reads the list of definitions from a gypi file, which is a Python literal. Leaves out `unused` ones. */
export function parseDefines(text: string): readonly string[] {
  const list = /'defines'\s*:\s*\[([^\]]*)\]/.exec(text)?.[1];
  const all = [...(list ?? '').matchAll(/'([^']*)'/g)].map((match) => match[1] ?? '');
  if (!all.some((define) => define.startsWith('SQLITE_ENABLE_FTS5'))) {
    throw new BuildError(
      'damaged-input',
      "better-sqlite3's deps/defines.gypi is not as expected: it has no list of definitions with SQLITE_ENABLE_FTS5. Look at parseDefines in image/builder/binary/static/sqlite-objects.ts.",
    );
  }
  return all.filter((define) => !unused.test(define));
}
