/** Lists what uses the disk and the memory of this node, for warnings and for the support bundle. */

import { namesIn } from '../../../base/files/optional-files.ts';
import { diskUse } from './disk-use.ts';
import { readGroupMemory } from './kernel-files.ts';
import { type LargeClaimsOptions, measureClaims } from './large-claims.ts';
import { freeableDisk, memoryOfPods } from './measure-pods.ts';
import { mebibytes } from './shortage.ts';

export interface Consumer {
  /** For example `pod default/web`. */
  readonly name: string;
  readonly bytes: number;
}

/** Functions that return a line for each consumer, the largest first. */
export type UseReports = ReturnType<typeof useReports>;

export function useReports(options: LargeClaimsOptions) {
  return {
    disk: async () => {
      const claims = (await measureClaims(options)).map(({ volume, holder, bytes }) => ({
        name: holder?.state === 'bound' ? `PVC ${holder.namespace}/${holder.name}` : `volume ${volume}`,
        bytes,
      }));
      return tableOf([...claims, ...(await diskConsumers(options))]);
    },
    memory: async () =>
      tableOf([...services(), ...named(options, await memoryOfPods(options, options.pods()))]),
  };
}

/** Returns everything on the disk that the node knows, except claims. */
export async function diskConsumers(options: LargeClaimsOptions): Promise<readonly Consumer[]> {
  const { images } = await options.engine.listImages({});
  const pulled = images.filter(({ pinned }) => !pinned);
  return [
    ...named(options, await freeableDisk(options, options.pods(), 0)),
    { name: 'logs of containers', bytes: await diskUse(options.directories.logs) },
    ...pulled.map(({ id, repoTags, size }) => ({ name: `image ${repoTags[0] ?? id}`, bytes: size })),
  ];
}

export function largestFirst(consumers: readonly Consumer[]): readonly Consumer[] {
  return consumers.toSorted((a, b) => b.bytes - a.bytes);
}

function named({ pods }: LargeClaimsOptions, used: ReadonlyMap<string, number>): readonly Consumer[] {
  return pods().map(({ metadata: { namespace, name, uid = '' } = {} }) => ({
    name: `pod ${namespace}/${name}`,
    bytes: used.get(uid) ?? 0,
  }));
}

function services(): readonly Consumer[] {
  return namesIn('/sys/fs/cgroup/system.slice')
    .filter((name) => name.endsWith('.service'))
    .map((name) => ({ name, bytes: readGroupMemory(`/system.slice/${name}`)?.workingBytes ?? 0 }));
}

function tableOf(consumers: readonly Consumer[]): string {
  return largestFirst(consumers)
    .map(({ name, bytes }) => `${mebibytes(bytes).padStart(9)}  ${name}\n`)
    .join('');
}
