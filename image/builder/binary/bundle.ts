/**
 * Bundles the runtime into CommonJS files. Every `import()` begins a separate file, so a command or a thread
 * loads only the code that it needs.
 */

import path from 'node:path';
import type { Plugin } from 'esbuild';
import { messageOf } from '../../../runtime/base/message-of.ts';
import { buildPage } from '../../../runtime/components/dashboard/build-page.ts';
import { BuildError } from '../../base/build-error.ts';
import { version } from '../../base/checkout.ts';
import type { BuildContext } from '../context.ts';
import { writeChunks, writeWhole } from './chunks.ts';

/** `static`: SQLite is linked into the executable; `dynamic`: its addon is a file beside the bundles. */
export type Linkage = 'static' | 'dynamic';

export interface BundleOptions extends Pick<BuildContext, 'checkout' | 'architecture'> {
  readonly linkage: Linkage;
  /** The version of the recipe. */
  readonly version: string;
  readonly commit: string;
  readonly outputDirectory: string;
  /** Entry points to bundle instead of the runtime's. The tests give those of the example program. */
  readonly entryPoints?: EntryPoints | undefined;
}

/** Source files in the checkout, by the name of their bundle. The program starts with the bundle `trivet`. */
export type EntryPoints = Readonly<{ trivet: string } & Record<string, string>>;

/**
 * Libraries that get a complete bundle each: CommonJS packages that an `import()` loads, and large packages
 * that synchronous code rarely needs. With `import * as NAME` or a default import, the first use loads the
 * bundle.
 */
const libraries: Readonly<Record<string, string>> = {
  // The largest part of the client for an external etcd.
  grpc: '@grpc/grpc-js',
  // Creates certificates, in a thread that runs only while it is needed. Also reads the certificate requests
  // that the API receives.
  x509: '@peculiar/x509',
  // Writes the response of `/metrics`, which may never be requested.
  metrics: 'prom-client',
  mail: 'nodemailer',
  re2: 're2js',
  protobuf: 'protobufjs/light.js',
  reflect: 'reflect-metadata',
};

export const runtimeEntryPoints: EntryPoints = {
  trivet: 'runtime/main.ts',
  'core-thread': 'runtime/agent/core/core-thread.ts',
  'watchdog-thread': 'runtime/agent/watchdog-thread.ts',
};

/** The path by which the static executable finds its linked SQLite addon; see static/glue/addons.c. */
const linkedAddonPath = '/better_sqlite3.node';

/**
 * Writes `NAME.cjs` into `outputDirectory` for each entry point. If `linkage` is `dynamic`, also copies
 * SQLite's addon there.
 * @returns the source files that the bundles were made from, as absolute paths.
 */
export async function bundleRuntime(options: BundleOptions): Promise<readonly string[]> {
  const entryPoints = options.entryPoints ?? runtimeEntryPoints;
  const { checkout, version: systemVersion, commit, linkage } = options;
  const directories = { absWorkingDir: checkout, outdir: options.outputDirectory };
  const ofPage: string[] = [];
  const usedLibraries: Record<string, string> = {};
  try {
    const own = await writeChunks({
      ...directories,
      entryPoints: { ...entryPoints },
      // This entry point of better-sqlite3 loads the addon for one platform. The default entry point searches
      // the disk for an addon.
      alias: { 'better-sqlite3': `better-sqlite3/${options.architecture.sqliteAddon}` },
      loader: { '.node': 'copy' },
      assetNames: '[name]',
      plugins: [
        separateLibraries(usedLibraries),
        builtPage(checkout, ofPage),
        ...(linkage === 'static' ? [linkedAddon] : []),
      ],
      define: {
        // Only code for a checkout needs a real URL. `createRequire` also takes a path.
        'import.meta.url': '__filename',
        'import.meta.dirname': '__dirname',
        'import.meta.filename': '__filename',
        // A string, because esbuild would initialise an object lazily, which chunks cannot share.
        TRIVET_BUILD: JSON.stringify(JSON.stringify({ version, systemVersion, commit, linkage })),
      },
    });
    // A library's ES modules let esbuild leave out unused code.
    const mainFields = ['module', 'main'];
    const ofLibraries = await writeWhole({ ...directories, entryPoints: usedLibraries, mainFields });
    return [...new Set([...own, ...ofLibraries, ...ofPage])]
      .sort()
      .map((file) => path.resolve(checkout, file));
  } catch (cause) {
    const reason = messageOf(cause);
    throw new BuildError('command-failed', `The runtime could not be bundled. ${reason}`, { cause });
  }
}

/** Redirects the imports of `libraries` to their bundles, and adds the imported ones to `used`. */
function separateLibraries(used: Record<string, string>): Plugin {
  return {
    name: 'separate-libraries',
    setup(hooks) {
      for (const [name, library] of Object.entries(libraries))
        hooks.onResolve({ filter: new RegExp(`^${library}$`) }, () => {
          used[name] = library;
          return { path: `./${name}.cjs`, external: true };
        });
    },
  };
}

/** Builds the dashboard's page now, because the executable has no bundler. Adds its files to `sources`. */
function builtPage(checkout: string, sources: string[]): Plugin {
  return {
    name: 'built-page',
    setup(hooks) {
      hooks.onLoad({ filter: /\/dashboard\/page-files\.ts$/ }, async () => {
        const page = await buildPage(checkout);
        sources.push(...page.sources);
        return { contents: `export const files = ${JSON.stringify(page.files)};`, loader: 'js' };
      });
    },
  };
}

/** Replaces the addon's file by code that loads the addon linked into the executable. */
const linkedAddon: Plugin = {
  name: 'linked-addon',
  setup(hooks) {
    hooks.onLoad({ filter: /\.node$/ }, () => ({
      contents: `process.dlopen(module, ${JSON.stringify(linkedAddonPath)});`,
      loader: 'js',
    }));
  },
};
