/** Runs Debian's Kustomize, which is fetched only for recipes that need it. */
import { existsSync } from 'node:fs';
import path from 'node:path';
import { BuildError } from '../../../base/build-error.ts';
import { fetchPackages } from '../../packages/fetch.ts';
import type { Package } from '../../packages/package.ts';
import { resolveRequest } from '../../packages/request.ts';
import { unpackPackages } from '../../packages/unpack.ts';
import { hostArchitecture } from '../../tools/tools.ts';
import { type ApplicationContext, notLocked } from '../context.ts';
import { runRenderer } from './run-renderer.ts';

export type Kustomize = Awaited<ReturnType<typeof openKustomize>>;

const fileNames = ['kustomization.yaml', 'kustomization.yml', 'Kustomization'];

export async function openKustomize(context: ApplicationContext) {
  const { cache, offline, lock, directory, environment } = context;
  const packages = lock === null ? await newestPackages(context) : lock.kustomize?.packages;
  if (packages === undefined) throw notLocked();
  // The lock file has the hashes of the objects, so a host with another processor can use its own Kustomize.
  const isForHost = packages.some(({ architecture }) => architecture === hostArchitecture.debian);
  const own = isForHost ? packages : await newestPackages(context);
  await fetchPackages(cache, own, { offline, dates: lock?.dates });
  const usr = path.join(await unpackPackages(cache, own), 'usr');
  const command = [
    path.join(usr, hostArchitecture.loader),
    '--library-path',
    path.join(usr, 'lib', hostArchitecture.multiarch),
    path.join(usr, 'bin/kustomize'),
  ];
  /** Returns the objects as YAML. The folder is relative to the recipe. */
  const build = async (name: string): Promise<string> => {
    const folder = path.resolve(directory, name);
    if (!fileNames.some((file) => existsSync(path.join(folder, file))))
      throw new BuildError(
        'recipe',
        `${folder} is no folder with a kustomization.yaml: correct the path, which is relative to the recipe. Plain files belong under "manifests".`,
      );
    return runRenderer('Kustomize', [...command, 'build', folder], environment).catch((error: BuildError) => {
      throw error.message.includes('--enable-helm')
        ? new BuildError(
            'recipe',
            '"helmCharts" is not rendered: name the chart under "charts" in the recipe.',
          )
        : error;
    });
  };
  return { packages, build };
}

function newestPackages({ cache, offline }: ApplicationContext): Promise<readonly Package[]> {
  const request = { architecture: hostArchitecture.debian, names: ['kustomize', 'libc6'] };
  return resolveRequest(cache, request, offline);
}
