/**
 * Bundles the workstation's command line for the npm package, so that a command need not strip the types of
 * hundreds of files. The bundles behave like the sources, and find their data files beside the sources.
 */
import { copyFile, readFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import path from 'node:path';
import type { Plugin } from 'esbuild';
import { checkout } from '../base/checkout.ts';
import { writeChunks } from '../builder/binary/chunks.ts';

/** Many commands need these packages, which load slowly from their own files. npm provides the others. */
const bundledPackages = ['cac', 'yaml', 'zod'];

/** Writes `main.cjs` and its chunks. The directory must keep its position relative to the sources. */
export async function bundleCommands(directory: string): Promise<void> {
  const require = createRequire(import.meta.url);
  const packages = Object.keys(require('../../package.json').dependencies);
  await writeChunks({
    absWorkingDir: checkout,
    outdir: directory,
    entryPoints: { main: 'image/main.ts' },
    external: packages.filter((name) => !bundledPackages.includes(name)),
    plugins: [likeSources(directory)],
  });
  for (const name of bundledPackages) {
    const license = path.join(require.resolve(`${name}/package.json`), '../LICENSE');
    await copyFile(license, path.join(directory, `LICENSE.${name}`));
  }
}

function likeSources(directory: string): Plugin {
  return {
    name: 'like-sources',
    setup(hooks) {
      // The agent runs from the sources (see start.cjs), and its code would triple the bundles.
      hooks.onLoad({ filter: /\/runtime\/cli\/agent\.ts$/ }, () => ({
        contents: 'export const agentCommand = null;',
      }));
      hooks.onLoad({ filter: /\.ts$/ }, async ({ path: file }) => {
        const filename = `require('node:path').join(__dirname, ${JSON.stringify(path.relative(directory, file))})`;
        const url = `require('node:url').pathToFileURL(${filename}).href`;
        const contents = (await readFile(file, 'utf8'))
          .replace(/(?<!')import\.meta\.filename/g, filename)
          .replace(/(?<!')import\.meta\.dirname/g, `require('node:path').dirname(${filename})`)
          .replace(/(?<!')import\.meta\.url/g, url)
          .replace(/(?<!')import\.meta\.main/g, 'false');
        return { contents, loader: 'ts' };
      });
    },
  };
}

if (import.meta.main) await bundleCommands(path.join(import.meta.dirname, 'bundled'));
