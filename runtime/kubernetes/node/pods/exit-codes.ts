/**
 * Saves exit codes that containerd would lose. If a container ends while containerd is down, containerd
 * later reports 255, and a Job that has succeeded would run again. Only containers whose restart depends on
 * their exit code are followed. For the time in which the agent is down too, `run-engine` saves the codes.
 */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { readTextIfPresent } from '../../../base/files/durable.ts';
import type { Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import type { NodeContext } from '../context.ts';
import type { ObservedContainer } from '../plan/observed.ts';
import { restartPolicyOf } from '../plan/restarts.ts';
import { podPathsOf } from './paths.ts';
import { type ShimPaths, savedExitCode, waitAtShim } from './shim-wait.ts';

export interface ExitCodesOptions extends Pick<NodeContext, 'directories' | 'log' | 'signal'> {
  readonly shims: ShimPaths;
}

/** containerd kills a container whose start it has not finished. That container has never run. */
const killedCode = 137;
/** These errors mean that the shim, the pod or the agent has ended. */
const goneCodes = ['ENOENT', 'ECONNREFUSED', 'ECONNRESET', 'EPIPE', 'ABORT_ERR'];

export class ExitCodes {
  readonly #options: ExitCodesOptions;
  readonly #followed = new Set<string>();

  constructor(options: ExitCodesOptions) {
    this.#options = options;
  }

  follow(pod: Pod, name: string, id: string): void {
    if (this.#followed.has(id) || restartPolicyOf(pod, name) === 'Always') return;
    this.#followed.add(id);
    void waitAtShim(this.#options.shims, id, this.#options.signal)
      .then((code) => {
        // The file outlasts a restart of the agent. It is not synced: `run-records.ts` covers power cuts.
        if (code !== null) writeFileSync(this.#fileOf(pod, name), `${id} ${code}\n`);
      })
      .catch(({ code = '', message }: NodeJS.ErrnoException) => {
        if (!goneCodes.includes(code))
          this.#options.log.warn(
            { error: message },
            'the exit code of a container will be lost if containerd restarts',
          );
      })
      .finally(() => this.#followed.delete(id));
  }

  /** Follows a running container, and corrects one whose end containerd has missed. */
  complete(pod: Pod, run: ObservedContainer): ObservedContainer {
    if (run.state === 'running') this.follow(pod, run.name, run.id);
    if (run.state !== 'created' && !run.reason.endsWith('Unknown')) return run;
    const [, id, code] = /^(\w+) (\d+)\n$/.exec(readTextIfPresent(this.#fileOf(pod, run.name)) ?? '') ?? [];
    const exitCode = id === run.id ? Number(code) : savedExitCode(this.#options.shims, run.id);
    if (exitCode === null || exitCode === killedCode) return run;
    return { ...run, state: 'exited', exitCode, reason: exitCode === 0 ? 'Completed' : 'Error' };
  }

  #fileOf(pod: Pod, name: string): string {
    return path.join(podPathsOf(this.#options.directories, pod).directory, `exit-${name}`);
  }
}
