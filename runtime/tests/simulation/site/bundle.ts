/**
 * Links the real agent with the simulated host and the models. In one bundle, `import()` needs no disk, so
 * it takes the same steps in every run.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { compileFunction } from 'node:vm';
import { build, type Plugin } from 'esbuild';
import type { Patch } from '../mutations.ts';

const checkout = path.resolve(import.meta.dirname, '../../../..');

/** The product's files, and the files here that take their places. */
const replacements = new Map([
  ...readdirSync(path.join(import.meta.dirname, 'host')).map(
    (name) => [`runtime/base/host/${name}`, `host/${name}`] as const,
  ),
  ['runtime/kubernetes/node/start-node.ts', 'models/node-agent.ts'],
  ['runtime/machine/updates/status.ts', 'models/system-status.ts'],
  ['runtime/datastore/etcd/server.ts', 'models/etcd-server.ts'],
]);

/** These find other files beside themselves. */
const locatedFiles = ['runtime/base/version.ts', 'runtime/kubernetes/api/schemas/generated-files.ts'];

/** These save processor time: a cheap key, a short trial, small files, and room for the skips of `Pace`. */
export const shortcuts: readonly Patch[] = [
  { file: 'runtime/peers/secret.ts', find: 'N: 16384', replace: 'N: 16' },
  { file: 'runtime/machine/updates/health.ts', find: 'stableSeconds = 15', replace: 'stableSeconds = 5' },
  { file: 'runtime/datastore/disk-budget.ts', find: 'share(diskBytes, 64, 2, 8)', replace: 'mebibyte / 4' },
  {
    file: 'runtime/components/rollout/stopwatch.ts',
    find: 'maxGapMilliseconds = 60_000',
    replace: 'maxGapMilliseconds = 300_000',
  },
  { file: 'runtime/components/manifests/run-manifests.ts', find: '2 * restMilliseconds', replace: '300_000' },
];

/** Returns the code of the bundle. */
export async function bundleSite(patches: readonly Patch[]): Promise<string> {
  const { outputFiles } = await build({
    absWorkingDir: checkout,
    entryPoints: [path.join(import.meta.dirname, 'history/run-history.ts')],
    bundle: true,
    write: false,
    platform: 'node',
    packages: 'external',
    // The dashboard builds its page when it is loaded, and no history enables it.
    external: ['*/page-files.ts'],
    define: { 'import.meta.url': JSON.stringify(import.meta.url) },
    logLevel: 'error',
    plugins: [changeSources([...shortcuts, ...patches])],
  });
  return outputFiles[0]!.text;
}

export const bundleName = 'simulated-site.cjs';

export function loadBundle(code: string): typeof import('./history/run-history.ts') {
  const module = { exports: {} as never };
  compileFunction(code, ['module', 'require'], { filename: bundleName })(
    module,
    createRequire(import.meta.url),
  );
  return module.exports;
}

function changeSources(patches: readonly Patch[]): Plugin {
  const files = [...replacements.keys(), ...locatedFiles, ...patches.map(({ file }) => file)];
  const sourceOf = (file: string): string => {
    const name = path.relative(checkout, file);
    const replacement = replacements.get(name);
    if (replacement !== undefined)
      return `export * from ${JSON.stringify(path.join(import.meta.dirname, replacement))};`;
    return patches
      .filter((patch) => patch.file === name)
      .reduce((source, { find, replace }) => source.replace(find, () => replace), readFileSync(file, 'utf8'))
      .replaceAll('import.meta.dirname', JSON.stringify(path.dirname(file)))
      .replaceAll('import.meta.url', JSON.stringify(pathToFileURL(file)));
  };
  const filter = new RegExp(`(${files.join('|')})$`);
  return {
    name: 'simulated site',
    setup: (bundler) =>
      bundler.onLoad({ filter }, (module) => ({ contents: sourceOf(module.path), loader: 'ts' })),
  };
}
