/** Finds services that keep data outside of their volumes, where the next version would not find it. */
import { existsSync } from 'node:fs';
import type { Clock } from '../../../base/clock.ts';
import { type Problem, problemOf } from '../../../base/problems/problem.ts';
import { repeat } from '../../../base/repeat.ts';
import type { Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import type { NodeContext } from '../context.ts';
import { podPathsOf } from '../pods/paths.ts';

export type UnkeptDataOptions = Pick<NodeContext, 'pods' | 'directories' | 'ask' | 'clock' | 'signal'>;

const periodSeconds = 300;
/** Entry scripts write settings for this long, and write them again in each new container. */
const startSeconds = 120;
const database = /\.(db|sqlite3?|rdb|aof)$|\/(PG_VERSION|ibdata1|WiredTiger)$/;
const disposable =
  /^\/(etc|run|var\/(run|lock|spool\/postfix))\/|\/\.?(te?mp|caches?|logs?|sessions|npm|__pycache__)\/|\.(log|pid|lock|tmp)$/;

/** Returns a function that lists the problems. One lasts as long as its pod. */
export function watchUnkeptData(options: UnkeptDataOptions): () => readonly Problem[] {
  const { pods, clock, signal } = options;
  const found = new Map<string | undefined, Problem>();
  const present = () => new Set(pods().map(({ metadata }) => metadata?.uid));
  void repeat({ clock, signal, everyMilliseconds: periodSeconds * 1000, waitsFirst: true }, async () => {
    for (const uid of new Set(found.keys()).difference(present())) found.delete(uid);
    for (const pod of pods().filter(({ metadata }) => !found.has(metadata?.uid))) {
      const problem = await findUnkeptData(options, pod).catch(() => undefined);
      if (problem !== undefined) found.set(pod.metadata?.uid, problem);
    }
  });
  return () => [...present()].flatMap((uid) => found.get(uid) ?? []);
}

export async function findUnkeptData(
  {
    directories,
    ask,
    clock,
  }: Pick<NodeContext, 'directories' | 'ask'> & { readonly clock: Pick<Clock, 'wallNow'> },
  pod: Pod,
): Promise<Problem | undefined> {
  const { layers } = podPathsOf(directories, pod);
  if (!existsSync(layers)) return undefined;
  const { text = '' } = await ask({ operation: 'listWritten', path: layers, seconds: 2 * periodSeconds });
  const { namespace = '' } = pod.metadata ?? {};
  for (const [, age, name, file = ''] of text.matchAll(/^(\d+) \/([^/]+)\/\w+\/fs(\/.+)$/gm)) {
    const status = pod.status?.containerStatuses?.find((one) => one.name === name);
    const ranSeconds = (clock.wallNow() - Date.parse(status?.state?.running?.startedAt ?? '')) / 1000;
    const isData = database.test(file) || ranSeconds - Number(age) > startSeconds;
    if (!isData || disposable.test(file)) continue;
    return problemOf('DataOutsideVolumes', `Service ${namespace}/${name}`, {
      namespace,
      title: `The service ${name} writes ${JSON.stringify(file)} outside of its volumes.`,
      advice:
        'A new version or another machine starts without that file. If it must last, mount a volume on its folder.',
    });
  }
  return undefined;
}
