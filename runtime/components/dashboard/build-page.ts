/** Bundles `page/` for browsers. It runs in the builder, and in an agent that runs from its sources. */
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { build } from 'esbuild';

/** By their paths in URLs. */
export type PageFiles = Readonly<Record<string, { readonly type: string; readonly text: string }>>;

const folder = 'runtime/components/dashboard/page';

/** `sources` are the absolute paths of the bundled files, from which the builder learns the licences. */
export async function buildPage(checkout: string): Promise<{ files: PageFiles; sources: string[] }> {
  const { outputFiles, metafile } = await build({
    absWorkingDir: checkout,
    preserveSymlinks: true,
    entryPoints: [`${folder}/main.tsx`, `${folder}/styles/main.css`],
    outdir: 'page',
    write: false,
    metafile: true,
    bundle: true,
    minify: true,
    target: ['es2022', 'safari16', 'chrome108', 'firefox115'],
    // esbuild ignores a tsconfig.json below node_modules, so an installed Trivet would get another result.
    tsconfigRaw: {},
    jsx: 'automatic',
    jsxImportSource: 'preact',
    logLevel: 'silent',
  });
  const built = (ending: string) => outputFiles.find((file) => file.path.endsWith(ending))?.text ?? '';
  const read = (name: string) => readFile(path.join(checkout, folder, name), 'utf8');
  return {
    files: {
      '/': { type: 'text/html', text: await read('index.html') },
      '/icon.svg': { type: 'image/svg+xml', text: await read('icon.svg') },
      '/main.js': { type: 'text/javascript', text: built('.js') },
      '/main.css': { type: 'text/css', text: built('.css') },
    },
    sources: Object.keys(metafile.inputs).map((file) => path.resolve(checkout, file)),
  };
}
