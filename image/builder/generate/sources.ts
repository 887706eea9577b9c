/** Unpacks the pinned packages into one directory of the cache, where the generator reads their files. */

import path from 'node:path';
import { type Cache, cached, cacheKey } from '../../base/cache/cache.ts';
import { extractDeb } from '../packages/archives/deb.ts';
import { extractTar, readTarFile } from '../packages/archives/tar.ts';
import { fetchPackages } from '../packages/fetch.ts';
import { extractNpmPackage } from '../packages/fetch-npm-package.ts';
import type { Package } from '../packages/package.ts';
import { resolveRequest } from '../packages/request.ts';
import { hostArchitecture } from '../tools/tools.ts';
import { fetchPinned } from './fetch-pinned.ts';
import { client, inputs } from './inputs.ts';

export interface Sources {
  /** The directory that contains `k8s.io/` and `github.com/`. */
  readonly go: string;
  /** The file with an OpenAPI v2 document of Kubernetes 1.30. */
  readonly swagger: string;
  /** The directory with the type declarations of Kubernetes' client for JavaScript. */
  readonly clientModels: string;
  /** The file with the copyright and the licence of the definitions. */
  readonly copyright: string;
}

const modelsInClient = 'dist/gen/models';
const swaggerInArchive = 'python-30.1.0/kubernetes/swagger.json.unprocessed';

/**
 * @throws BuildError when a package is not in the cache and cannot be fetched, or when it does not match its
 * pinned hash.
 */
export async function provideSources(
  cache: Cache,
  { offline }: { readonly offline: boolean },
): Promise<Sources> {
  const { pythonKubernetes, ...goPackages } = inputs;
  const all = Object.values(inputs);
  const key = cacheKey([...all.map(({ sha256 }) => sha256), client.name, client.integrity]);
  const directory = await cached(cache, 'kubernetes-sources', key, async (output) => {
    // This names all missing packages in one error.
    if (offline) await fetchPackages(cache, all, { offline });
    const fetch = (item: Package): Promise<string> =>
      fetchPinned(cache, item, {
        offline,
        findCurrent: async (name) => {
          const request = { architecture: hostArchitecture.debian, names: [name] };
          return (await resolveRequest(cache, request, offline)).find((one) => one.name === name);
        },
        warn: (text) => process.stderr.write(`warning: ${text}\n`),
      });
    await extractNpmPackage(client, { cache, offline }, path.join(output, 'package'), [modelsInClient]);
    for (const item of Object.values(goPackages)) {
      await extractDeb(await fetch(item), output);
    }
    const files = await readTarFile(await fetch(pythonKubernetes));
    await extractTar(
      files.filter(({ name }) => name === swaggerInArchive),
      path.join(output, 'python'),
    );
  });
  return {
    go: path.join(directory, 'usr/share/gocode/src'),
    swagger: path.join(directory, 'python', swaggerInArchive),
    clientModels: path.join(directory, 'package', modelsInClient),
    copyright: path.join(directory, 'usr/share/doc', inputs.api.name, 'copyright'),
  };
}
