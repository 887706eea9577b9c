/**
 * Runs the `postStart` hooks of containers. A hook runs at the same time as the container's own program.
 * Until the hook has ended, its container is not ready, and the next containers of the pod do not start. If
 * the hook fails, its container is ended.
 */
import type { Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import type { TellEvent } from '../events.ts';
import type { ObservedContainer, StartHookState } from '../plan/observed.ts';
import type { Probed } from '../probes/probed.ts';
import { type HookParts, runHook } from './run-hook.ts';

export interface StartHooksOptions extends HookParts {
  readonly tell: TellEvent;
  /** Called with the pod's UID when a hook has ended. */
  readonly onChange: (uid: string) => void;
}

interface StartHook {
  readonly uid: string;
  readonly ending: AbortController;
  state: StartHookState;
}

export class StartHooks {
  readonly #options: StartHooksOptions;
  /** The running and the failed hooks, by container ID. */
  readonly #hooks = new Map<string, StartHook>();

  constructor(options: StartHooksOptions) {
    this.#options = options;
  }

  start(pod: Pod, probed: Probed): void {
    const hook = probed.container.lifecycle?.postStart;
    if (hook === undefined) return;
    const uid = pod.metadata?.uid ?? '';
    const started: StartHook = { uid, ending: new AbortController(), state: 'running' };
    this.#hooks.set(probed.containerId, started);
    const run = async (): Promise<void> => {
      const why = await runHook(this.#options, hook, probed, started.ending.signal);
      if (started.ending.signal.aborted) return;
      if (why === null) this.#hooks.delete(probed.containerId);
      else {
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

  /** Cancels the hooks of containers that no longer run. Returns the states of the other hooks. */
  follow(uid: string, containers: readonly ObservedContainer[]): ReadonlyMap<string, StartHookState> {
    const states = new Map<string, StartHookState>();
    for (const [id, hook] of this.#hooks) {
      if (hook.uid !== uid) continue;
      if (containers.some((one) => one.id === id && one.state === 'running')) states.set(id, hook.state);
      else {
        hook.ending.abort();
        this.#hooks.delete(id);
      }
    }
    return states;
  }
}
