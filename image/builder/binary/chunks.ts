/**
 * Divides a program into chunks: CommonJS files that are loaded when an `import()` needs them. Each module is
 * in one chunk, so it has one instance in a thread, as in a checkout. esbuild can only split ES modules,
 * which the static executable cannot load. So this file rewrites the imports and exports of esbuild's output.
 */
import { readFileSync } from 'node:fs';
import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { type BuildOptions, build, type Metafile } from 'esbuild';

type Options = BuildOptions & {
  readonly absWorkingDir: string;
  readonly outdir: string;
  readonly entryPoints: Record<string, string>;
};
type Output = Metafile['outputs'][string];

const sharedOptions = {
  metafile: true,
  write: false,
  bundle: true,
  platform: 'node',
  target: 'node26',
  outExtension: { '.js': '.cjs' },
  // Module paths become part of the output: keep them relative, even if node_modules is a symbolic link.
  preserveSymlinks: true,
  // Otherwise the bytes depend on the nearest tsconfig.json of each file, even one above the checkout.
  tsconfigRaw: { compilerOptions: { alwaysStrict: true, verbatimModuleSyntax: true } },
  // Turn import() into require(), because import() would look for a file.
  supported: { 'dynamic-import': false },
  // Do not shorten identifiers, so that stack traces from users are readable.
  minifyWhitespace: true,
  minifySyntax: true,
  legalComments: 'none',
  logLevel: 'silent',
} as const satisfies BuildOptions;

/**
 * Writes `NAME.cjs` for each entry point, and the chunks that they load.
 * @returns the source files that were used, relative to `absWorkingDir`.
 */
export async function writeChunks(options: Options): Promise<readonly string[]> {
  const splitting = { format: 'esm', splitting: true, chunkNames: 'chunk-[hash]' } as const;
  const { metafile, outputFiles } = await build({ ...options, ...sharedOptions, ...splitting });
  const outputs = new Map(Object.entries(metafile.outputs).map(([file, one]) => [path.basename(file), one]));
  refuseUnsplittable(metafile);
  const sources = [...outputs.values()].flatMap(sourcesOf);
  for (const file of sources) refuseChangingExports(path.resolve(options.absWorkingDir, file));
  const names = nameChunks(outputs);
  const rename = (text: string) => text.replace(/chunk-\w{8}\.cjs/g, (name) => names.get(name) ?? name);
  await mkdir(options.outdir, { recursive: true });
  for (const file of outputFiles) {
    const name = path.basename(file.path);
    const content = name.endsWith('.cjs')
      ? toAscii(rename(toCommonJs(file.text, outputs.get(name)!)))
      : file.contents;
    await writeFile(path.join(options.outdir, rename(name)), content);
  }
  return sources;
}

/** Like `writeChunks`, but each entry point becomes one complete file. */
export async function writeWhole(options: Options): Promise<readonly string[]> {
  const { metafile, outputFiles } = await build({ ...options, ...sharedOptions, format: 'cjs' });
  for (const file of outputFiles) await writeFile(file.path, toAscii(file.text));
  return Object.values(metafile.outputs).flatMap(sourcesOf);
}

function sourcesOf({ inputs }: Output): string[] {
  return Object.keys(inputs).filter((file) => inputs[file]!.bytesInOutput > 0);
}

/** Refuses the imports that would get `undefined` from another chunk. */
function refuseUnsplittable({ inputs }: Metafile): void {
  for (const [file, { imports }] of Object.entries(inputs))
    for (const { kind, path: imported } of imports) {
      const format = inputs[imported]?.format;
      if ((kind === 'dynamic-import' && format === 'cjs') || (kind === 'require-call' && format === 'esm'))
        throw new Error(
          `${file} loads ${imported}, which has another module format. Add the package to "libraries" in image/builder/binary/bundle.ts.`,
        );
    }
}

/** Packages may use `export var`, because compilers write constants and enumerations in this way. */
function refuseChangingExports(file: string): void {
  const changing = file.endsWith('.ts') ? /^export (let|var) /m : /^export let /m;
  if (changing.test(readFileSync(file, 'latin1')))
    throw new Error(
      `${file} exports a variable, whose changes other chunks would miss. Export a function instead.`,
    );
}

/**
 * Names each chunk after its last source file. esbuild's names contain hashes, so one changed module would
 * change most chunks, and enlarge the patch of an update.
 */
function nameChunks(outputs: ReadonlyMap<string, Output>): Map<string, string> {
  const names = new Map<string, string>();
  const counts = new Map<string, number>();
  for (const [name, output] of outputs) {
    if (!name.startsWith('chunk-')) continue;
    const source = output.entryPoint ?? Object.keys(output.inputs).at(-1) ?? 'esbuild/helpers';
    const stem = source.replace(/^runtime\/|^.*node_modules\/|\.\w+$/g, '').replace(/[^\w-]+/g, '.');
    const count = counts.get(stem) ?? 0;
    counts.set(stem, count + 1);
    names.set(name, `${stem}.${count}.cjs`);
  }
  return names;
}

const importStatement =
  /(?<=^|[;}\n])import ?(?:(?:([\w$]+)[ ,])?(?:\*as ([\w$]+) |\{([\w$, ]*)\})?from)?("[^"\s]+");/g;
const exportStatement = /export\{([\w$, ]*)\};\n$/;

/**
 * Imports become plain variables. esbuild's own conversion would call two getters at each use. Copying is
 * correct, because chunks have no cycles, and exported variables never change.
 */
function toCommonJs(text: string, output: Output): string {
  const imports: string[] = [];
  const body = text
    .replace(/^#!.*\n/, '')
    // esbuild's wrapper would hide a chunk's default export.
    .replace(/__toESM\((__require\("\.\/chunk-\w{8}\.cjs"\))(?:,1)?\)/g, '$1')
    .replace(importStatement, (_all, byDefault, namespace, named, source) => {
      imports.push(requireStatement(source, [byDefault, namespace].filter(Boolean), named));
      return '';
    })
    .replace(exportStatement, (_all, named: string) => {
      return `module.exports={${named.replace(/([\w$]+) as ([\w$]+)/g, '$2:$1')}};\n`;
    });
  const expected = output.imports.filter(({ kind }) => kind === 'import-statement').length;
  if (imports.length !== expected)
    throw new Error(
      `The chunk of ${sourcesOf(output).at(-1)} has ${expected} imports, but ${imports.length} were found. Adapt image/builder/binary/chunks.ts to esbuild's output.`,
    );
  return `"use strict";${imports.join('')}${body}`;
}

/** Separate libraries, and slow modules of Node that most commands do not use. */
const deferred = /^"(\.\/|node:crypto|node:fs\/promises)/;

/** @param wholes variables for the whole module. Their first use loads a `deferred` module. */
function requireStatement(source: string, wholes: readonly string[], named = ''): string {
  const load = `require(${source})`;
  const statements = wholes.map((name) =>
    deferred.test(source)
      ? `var ${name}=new Proxy({},{get:(_,key)=>(${name}=${load})[key]});`
      : `const ${name}=${load};`,
  );
  if (named !== '') statements.push(`const{${named.replaceAll(' as ', ':')}}=${load};`);
  return statements.join('') || `${load};`;
}

/**
 * Escapes the characters that esbuild leaves in regular expressions. V8 keeps a chunk's text in memory, and
 * one such character doubles its size.
 */
function toAscii(text: string): string {
  return text.replace(/[\u0080-\uffff]/g, (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`);
}
