/**
 * Runs the `postStart` hooks of containers. A hook runs at the same time as the container's own program.
 * Until the hook has ended, its container is not ready, and the next containers of the pod do not start. If
 * the hook fails, its container is ended. A hook runs at least once: the next agent repeats one that a
 * restart has interrupted.
 */
import { existsSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import type { Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import type { NodeContext } from '../context.ts';
import type { ObservedContainer, StartHookState } from '../plan/observed.ts';
import type { Probed } from '../probes/probed.ts';
import { type HookParts, runHook } from './run-hook.ts';

export interface StartHooksOptions extends HookParts, Pick<NodeContext, 'tell' | 'onChange'> {}

interface StartHook {
  readonly uid: string;
  readonly ending: AbortController;
  state: StartHookState | 'done';
}

export class StartHooks {
  readonly #options: StartHooksOptions;
  /** By container ID. */
  readonly #hooks = new Map<string, StartHook>();

  constructor(options: StartHooksOptions) {
    this.#options = options;
  }

  /** @param mark a file that exists while the hook is due. Without it, nothing is done. */
  start(pod: Pod, probed: Probed, mark: string): void {
    const hook = probed.container.lifecycle?.postStart;
    if (hook === undefined || this.#hooks.has(probed.containerId) || !existsSync(mark)) return;
    const uid = pod.metadata?.uid ?? '';
    const started: StartHook = { uid, ending: new AbortController(), state: 'running' };
    this.#hooks.set(probed.containerId, started);
    const run = async (): Promise<void> => {
      const why = await runHook(this.#options, hook, probed, started.ending.signal);
      if (started.ending.signal.aborted) return;
      if (why === null) {
        started.state = 'done';
        // If the mark stays, the next agent only repeats the hook.
        await rm(mark, { force: true })
          .then(() => this.#hooks.delete(probed.containerId))
          .catch(() => {});
      } else {
        started.state = 'failed';
        const { name } = probed.container;
        const message = `PostStartHook failed: ${why}`;
        this.#options.tell(pod, {
          type: 'Warning',
          reason: 'FailedPostStartHook',
          message,
          container: name,
        });
      }
      this.#options.onChange(uid);
    };
    void run();
  }

  /** Cancels the hooks of containers that no longer run. Returns the running and the failed hooks. */
  follow(uid: string, containers: readonly ObservedContainer[]): ReadonlyMap<string, StartHookState> {
    const states = new Map<string, StartHookState>();
    for (const [id, hook] of this.#hooks) {
      if (hook.uid !== uid) continue;
      if (!containers.some((one) => one.id === id && one.state === 'running')) {
        hook.ending.abort();
        this.#hooks.delete(id);
      } else if (hook.state !== 'done') states.set(id, hook.state);
    }
    return states;
  }
}
