/** Starts and stops `follow-source.ts` for each source, as the settings change. */
import { isDeepStrictEqual } from 'node:util';
import { repeat } from '../../../base/repeat.ts';
import type { ManifestSource } from '../../../config/manifests-schema.ts';
import type { ApiClient } from '../../../kubernetes/client/api-client.ts';
import type { ControllerContext } from '../../../kubernetes/client/controller-context.ts';
import { retireSourcesExcept } from './source-status.ts';
import { startTask, type Task } from './start-task.ts';

export interface SourcesOptions {
  readonly client: ApiClient;
  /** Returns the sources in force; null while they are not known. */
  readonly sources: () => Promise<readonly ManifestSource[] | null>;
  /** Follows one source until the context's signal aborts. */
  readonly follow: (context: ControllerContext, source: ManifestSource) => Promise<void>;
}

/** The interval of checks for changed sources. Unless they have changed, a check reads only local memory. */
const checkMilliseconds = 2_000;

/** Runs until `context.signal` aborts. */
export async function runSources(context: ControllerContext, options: SourcesOptions): Promise<void> {
  const running = new Map<string, { readonly source: ManifestSource; readonly task: Task }>();
  let settled: readonly ManifestSource[] | null = null;
  const step = async (): Promise<void> => {
    const wanted = await options.sources();
    if (wanted === null || isDeepStrictEqual(wanted, settled)) return;
    settled = null;
    for (const [name, { source, task }] of running) {
      if (wanted.some((one) => isDeepStrictEqual(one, source))) continue;
      await task.stop();
      running.delete(name);
    }
    for (const source of wanted.filter(({ name }) => !running.has(name)))
      running.set(source.name, { source, task: startTask(context, (own) => options.follow(own, source)) });
    await retireSourcesExcept(options.client, [...running.keys()]);
    settled = wanted;
  };
  const failure = 'the sources of manifests wait for the next attempt';
  await repeat({ ...context, everyMilliseconds: checkMilliseconds, failure }, step);
}
