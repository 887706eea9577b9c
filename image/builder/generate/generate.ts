/**
 * The steps of `npm run generate`, in order: read the sources, make the model, write the files. The result is
 * kept in the builder's cache, under a key that covers all inputs, and is copied into the checkout.
 */

import { createHash, randomBytes } from 'node:crypto';
import { globSync } from 'node:fs';
import { cp, mkdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { gzipSync } from 'node:zlib';
import { fullVersion, servedKubernetes } from '../../../runtime/base/kubernetes-version.ts';
import { openApiIndexFile, typesFile } from '../../../runtime/kubernetes/api/schemas/generated-files.ts';
import {
  encodeSwagger,
  openApiMessagesFile,
} from '../../../runtime/kubernetes/api/schemas/openapi-protobuf.ts';
import { builtInGroupVersions } from '../../../runtime/kubernetes/apiserver/resources/built-in.ts';
import { type Cache, cached, cacheKey } from '../../base/cache/cache.ts';
import { readRelease } from './facts/read-release.ts';
import { client, inputs } from './inputs.ts';
import type { PackageModel, TypeModel } from './model.ts';
import { makeDefinitions } from './openapi/definitions.ts';
import type { Swagger } from './openapi/document.ts';
import { readOpenApiMessages } from './openapi/gnostic.ts';
import { makeSwagger, withoutDefaults } from './openapi/version2.ts';
import { makeVersion3 } from './openapi/version3.ts';
import { readModel } from './read-model.ts';
import { provideSources } from './sources.ts';
import { writeTypesFile } from './types-file.ts';
import { writeTypeScript } from './typescript.ts';

const checkout = path.resolve(import.meta.dirname, '../../..');
export const generatedDirectory = path.join(checkout, 'runtime/kubernetes/api/schemas/generated');

/**
 * The name of the file that records the cache key of the generated files. The stamp file is in the same
 * directory as the generated files. An outdated key means that the files are outdated.
 */
export const stampFile = 'stamp';
/** The copyright text of the definitions, which every executable with the schemas must include. */
export const copyrightFile = 'copyright';

export interface GenerateOptions {
  readonly cache: Cache;
  readonly offline: boolean;
  /** The directory for the generated files. `generate` replaces it, with everything in it. */
  readonly directory: string;
}

/**
 * Makes the files unless they are up to date.
 * @returns whether there was anything to do.
 * @throws BuildError
 */
export async function generate({ cache, offline, directory }: GenerateOptions): Promise<boolean> {
  const key = await inputsKey();
  if ((await keyOf(directory)) === key) return false;
  await place(await makeCached(cache, offline, key), key, directory);
  return true;
}

/**
 * Returns a directory with up-to-date generated files. This is `generatedDirectory`, or a directory in the
 * cache if the files there are missing or outdated. Writes nothing into the source tree, because an installed
 * npm package can be read-only.
 * @throws BuildError
 */
export async function findGenerated(cache: Cache): Promise<string> {
  const key = await inputsKey();
  return (await keyOf(generatedDirectory)) === key ? generatedDirectory : makeCached(cache, false, key);
}

/** The cache key of the files in this directory. Empty if there are none. */
function keyOf(directory: string): Promise<string> {
  return readFile(path.join(directory, stampFile), 'utf8').catch(() => '');
}

function makeCached(cache: Cache, offline: boolean, key: string): Promise<string> {
  return cached(cache, 'kubernetes-schemas', key, (output) => makeFiles(cache, offline, output));
}

/**
 * Writes the new directory under a temporary name and then renames it, because another process may be reading
 * the files or generating them too.
 */
async function place(made: string, key: string, directory: string): Promise<void> {
  const unique = randomBytes(4).toString('hex');
  const [unfinished, old] = [`${directory}.new-${unique}`, `${directory}.old-${unique}`];
  try {
    await cp(made, unfinished, { recursive: true });
    await writeFile(path.join(unfinished, stampFile), key);
    await rename(directory, old).catch(ignore('ENOENT'));
    // If another process was faster, it has put the same files there.
    await rename(unfinished, directory).catch(ignore('ENOTEMPTY'));
  } finally {
    await Promise.all([unfinished, old].map((name) => rm(name, { recursive: true, force: true })));
  }
}

function ignore(code: string): (error: NodeJS.ErrnoException) => void {
  return (error) => {
    if (error.code !== code) throw error;
  };
}

/** The cache key: it covers the pinned packages and the programs that process them. */
async function inputsKey(): Promise<string> {
  const programs = globSync('image/builder/generate/**/*.{ts,proto,jsonl}', {
    cwd: checkout,
    exclude: ['**/*.test.ts'],
  });
  // Windows must get the same key, because it can use only the files that the package ships.
  const all = [...programs.map((file) => file.replaceAll(path.sep, '/')), ...formatFiles].sort();
  const digests = all.map(async (file) => {
    const content = await readFile(path.join(checkout, file));
    return [file, createHash('sha256').update(content).digest('hex')] as const;
  });
  const served = [fullVersion, builtInGroupVersions()];
  return cacheKey({ inputs, client, served, programs: await Promise.all(digests) });
}

/** Files of the runtime that define the format of the generated files. */
const formatFiles = ['types-file.ts', 'generated-files.ts', 'openapi-protobuf.ts'].map(
  (name) => `runtime/kubernetes/api/schemas/${name}`,
);

async function makeFiles(cache: Cache, offline: boolean, output: string): Promise<void> {
  const sources = await provideSources(cache, { offline });
  const before = JSON.parse(await readFile(sources.swagger, 'utf8')) as Swagger;
  const ofDebian = await readModel(sources.go, before);
  await mkdir(path.join(output, 'types'));
  await cp(sources.copyright, path.join(output, copyrightFile), { dereference: true });
  const write: Write = (name, data) => writeFile(path.join(output, name), data);
  const packages = await readRelease(servedKubernetes, ofDebian, sources.clientModels);
  await write(typesFile, writeTypesFile(packages, fullVersion));
  await writeOpenApi(write, swaggerOf(packages, before), sources.go);
  for (const [name, text] of writeTypeScript(packages)) await write(path.join('types', name), text);
}

type Write = (name: string, data: string | Uint8Array) => Promise<void>;

function swaggerOf(packages: readonly PackageModel[], before: Swagger): Swagger {
  const meta = packages.find(({ name }) => name === 'io.k8s.apimachinery.pkg.apis.meta.v1')!;
  const typeMeta: TypeModel = meta.types.find(({ name }) => name === 'TypeMeta')!;
  const groupVersions = packages.flatMap(({ group, version }) =>
    group === null ? [] : [{ group, version }],
  );
  return makeSwagger(before, makeDefinitions(packages, typeMeta), groupVersions);
}

/** Writes the documents compressed, because almost every client asks for them compressed. */
async function writeOpenApi(write: Write, swagger: Swagger, goRoot: string): Promise<void> {
  const version2 = withoutDefaults(swagger);
  const messages = await readOpenApiMessages(goRoot);
  await write(openApiMessagesFile, JSON.stringify(messages.toJSON()));
  const files: (readonly [string, Uint8Array])[] = [
    ['openapi-v2.json', Buffer.from(JSON.stringify(version2))],
    ['openapi-v2.pb', encodeSwagger(version2, messages)],
  ];
  const index: Record<string, { readonly file: string; readonly hash: string }> = {};
  for (const [name, document] of makeVersion3(swagger)) {
    const bytes = Buffer.from(JSON.stringify(document));
    const file = `openapi-v3-${name.replaceAll('/', '-')}.json`;
    files.push([file, bytes]);
    index[name] = {
      file: `${file}.gz`,
      hash: createHash('sha512').update(bytes).digest('hex').toUpperCase(),
    };
  }
  for (const [name, bytes] of files) {
    await write(`${name}.gz`, gzipSync(bytes, { level: 9 }));
  }
  await write(openApiIndexFile, JSON.stringify(index));
}
