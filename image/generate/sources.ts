/** Unpacks the pinned packages into one directory of the cache, where the generator reads their files. */

import { mkdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import { BuildError } from '../build-error.ts';
import { type Cache, cached, cacheKey } from '../cache/cache.ts';
import { openApt } from '../packages/apt.ts';
import { fetchPackages, packageFile } from '../packages/fetch.ts';
import { fetchNpmPackage } from '../packages/fetch-npm-package.ts';
import { run } from '../process/run.ts';
import { hostArchitecture } from '../tools/tools.ts';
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
    await fetchPackages(cache, all, { offline, apt: () => openApt(cache, hostArchitecture.debian) }).catch(
      (cause: unknown) => {
        if (!(cause instanceof BuildError)) throw cause;
        throw new BuildError(
          cause.code,
          `${cause.message}\nThe schemas of the Kubernetes API are generated from these packages, which image/generate/inputs.ts pins.`,
          { cause },
        );
      },
    );
    const purpose = 'the descriptions of the Kubernetes API';
    await fetchNpmPackage(output, { ...client, purpose, parts: [modelsInClient] }, { cache, offline });
    for (const item of Object.values(goPackages)) {
      await run('dpkg-deb', ['--extract', packageFile(cache, item), output]);
    }
    const archive = path.join(output, 'python');
    await mkdir(archive);
    await run('tar', ['-xzf', packageFile(cache, pythonKubernetes), '-C', archive, swaggerInArchive]);
  });
  return {
    go: path.join(directory, 'usr/share/gocode/src'),
    swagger: path.join(directory, 'python', swaggerInArchive),
    clientModels: path.join(directory, 'package', modelsInClient),
    copyright: path.join(directory, 'usr/share/doc', inputs.api.name, 'copyright'),
  };
}

/** The version and the copyright text that every executable with the schemas must include. */
export async function kubernetesLicense(
  cache: Cache,
): Promise<{ readonly version: string; readonly copyright: string }> {
  const sources = await provideSources(cache, { offline: false });
  return { version: inputs.api.version, copyright: await readFile(sources.copyright, 'utf8') };
}
