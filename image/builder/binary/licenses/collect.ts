/**
 * Collects the licences of everything in the executable: the packages that esbuild used for the bundles,
 * Node, SQLite and its addon, and the compiler's libraries. The build stops if a component is unknown, or if
 * its licence is not accepted.
 */
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { type Component, joinNotices, type Notices } from '../../../../runtime/machine/licenses/notices.ts';
import { BuildError } from '../../../base/build-error.ts';
import { acceptComponents } from './accept.ts';
import { type LinkedPackages, readDebianPackages } from './debian-packages.ts';
import { readNodeParts } from './node-parts.ts';
import { findPackage, packageDirectoriesOf, readPackage } from './npm-packages.ts';

export interface CollectOptions {
  readonly checkout: string;
  readonly version: string;
  readonly node: { readonly directory: string; readonly version: string };
  /** The files that esbuild used for the bundles, as absolute paths. */
  readonly bundledFiles: readonly string[];
  readonly linked: LinkedPackages;
  /**
   * The components from which the data files come, such as the Kubernetes API. The data files are stored
   * beside the bundles.
   */
  readonly data: readonly Component[];
}

/**
 * Packages whose code is in the executable but does not come from bundled files. The search for each package
 * starts in the directory of the package `requiredBy`, or in the checkout if `requiredBy` is empty.
 */
const otherPackages: readonly (readonly [name: string, requiredBy: string])[] = [
  ['better-sqlite3', ''],
  // Header files with code, which are compiled into the addon.
  ['node-addon-api', 'better-sqlite3'],
  // esbuild puts helper functions of its own at the top of each bundle.
  ['esbuild', ''],
];

/** @throws BuildError `licenses` if a component has no licence text, or a licence that is not accepted. */
export async function collectNotices(options: CollectOptions): Promise<Notices> {
  const { checkout } = options;
  const others = otherPackages.map(([name, requiredBy]) =>
    findPackage(requiredBy === '' ? checkout : findPackage(checkout, requiredBy), name),
  );
  const found = await Promise.all(
    [...packageDirectoriesOf(options.bundledFiles), ...others].map(readPackage),
  );
  const components = [
    await readOwn(options),
    // A package that is installed in two directories is listed once.
    ...new Map(found.map((one) => [`${one.name} ${one.version}`, one])).values(),
    ...readNodeParts(
      await readFile(path.join(options.node.directory, 'LICENSE'), 'utf8'),
      options.node.version,
    ),
    await readSqlite(findPackage(checkout, 'better-sqlite3')),
    ...(await readDebianPackages(options.linked)),
    ...options.data,
  ];
  acceptComponents(components);
  return joinNotices(components);
}

async function readOwn({ checkout, version }: CollectOptions): Promise<Component> {
  const text = await readFile(path.join(checkout, 'LICENSE'), 'utf8');
  return { name: 'trivet', version, license: 'Apache-2.0', source: 'this project', text };
}

/**
 * Describes SQLite as a component. SQLite is in the public domain. The comment at the top of its source says
 * so, and serves as the licence text.
 */
async function readSqlite(addonDirectory: string): Promise<Component> {
  const header = await readFile(path.join(addonDirectory, 'deps/sqlite3/sqlite3.h'), 'utf8');
  const version = /^#define SQLITE_VERSION\s+"(.+)"$/m.exec(header)?.[1];
  const comment = /^\/\*\n([\s\S]*?)\n\*{20,}/.exec(header)?.[1];
  if (version === undefined || !comment?.includes('disclaims copyright')) {
    throw new BuildError(
      'licenses',
      "better-sqlite3's deps/sqlite3/sqlite3.h has no version, or does not say at its top that SQLite is in the public domain. Look at readSqlite in image/builder/binary/licenses/collect.ts.",
    );
  }
  const text = comment.replace(/^\*\* ?/gm, '');
  return { name: 'sqlite', version, license: 'blessing', source: "better-sqlite3's npm package", text };
}
