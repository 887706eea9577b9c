/**
 * Loads the code of the API and of the enabled components while the core thread starts and finds its cluster.
 * The main thread is idle then, and would otherwise begin with this work when the node is a member.
 */
import { nextTurn } from '../../base/host/time.ts';
import type { LiveConfig } from '../../config/live-config.ts';

/** Never rejects: whoever needs a module imports it again, and reports the error. */
export async function preloadCode(config: LiveConfig, signal: AbortSignal): Promise<void> {
  try {
    for await (const load of loadersFor(config)) {
      // Loading blocks the thread, so the core's messages get a turn between two modules.
      await nextTurn();
      if (signal.aborted) return;
      await load();
    }
  } catch {}
}

async function* loadersFor(config: LiveConfig): AsyncGenerator<() => Promise<unknown>> {
  yield async () =>
    (await import('../../components/containers/request-engine.ts')).requestEngineEarly(config);
  yield () => import('../../kubernetes/apiserver/http/listener.ts');
  yield () => import('./service.ts');
  yield () => import('./node-components.ts');
  const { components } = await import('../../components/runner/components.ts');
  const { isEnabledBy } = await import('../../components/runner/supervisor.ts');
  for (const component of components)
    if (isEnabledBy(config, component) && !component.startsAfterPods)
      yield async () => (await component.load()).preload?.(config);
}
