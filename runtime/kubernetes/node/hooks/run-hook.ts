/** Runs a lifecycle hook of a container: a command, an HTTP request or a pause. (pkg/kubelet/lifecycle) */

import { pause } from '../../../base/clock.ts';
import { messageOf } from '../../../base/message-of.ts';
import type { LifecycleHandler } from '../../api/schemas/generated/types/api-core-v1.ts';
import type { NodeContext } from '../context.ts';
import { getHttp } from '../probes/get-http.ts';
import type { Probed } from '../probes/probed.ts';

export type HookParts = Pick<NodeContext, 'engine' | 'clock'>;

/** The time limit of an HTTP hook. Hooks that run a command have no limit. */
const requestMilliseconds = 60_000;
const maxOutput = 1_024;

/**
 * Runs a hook to its end. Never rejects.
 * @param signal cancels the hook, even during a command
 * @returns null if the hook succeeded, otherwise the reason
 */
export async function runHook(
  parts: HookParts,
  hook: LifecycleHandler,
  probed: Probed,
  signal: AbortSignal,
): Promise<string | null> {
  try {
    return await run(parts, hook, probed, signal);
  } catch (error) {
    return messageOf(error);
  }
}

async function run(
  { engine, clock }: HookParts,
  { exec, httpGet, sleep }: LifecycleHandler,
  probed: Probed,
  signal: AbortSignal,
): Promise<string | null> {
  if (sleep !== undefined) await pause(clock, Number(sleep.seconds) * 1000, signal);
  if (httpGet !== undefined) {
    const options = { signal, purpose: 'lifecycle' } as const;
    let answer = await getHttp(httpGet, probed, requestMilliseconds, options);
    // Old kubelets ignored the scheme of hooks, so some manifests name HTTPS for a server without TLS.
    if (typeof answer === 'string' && /wrong version number|packet length too long/.test(answer)) {
      const httpHeaders = (httpGet.httpHeaders ?? []).filter(
        ({ name }) => name.toLowerCase() !== 'authorization',
      );
      answer = await getHttp(
        { ...httpGet, scheme: 'HTTP', httpHeaders },
        probed,
        requestMilliseconds,
        options,
      );
    }
    // A string is an error. Any HTTP status is a success, because the request has reached the container.
    return typeof answer === 'string' ? answer : null;
  }
  if (exec === undefined) return null;
  const { containerId } = probed;
  const { exitCode, stdout, stderr } = await engine.execSync(
    { containerId, cmd: exec.command ?? [] },
    { signal },
  );
  if (exitCode === 0) return null;
  const output = Buffer.concat([stdout, stderr]).toString('utf8', 0, maxOutput).trim();
  return `the command ended with the exit code ${exitCode}${output === '' ? '' : `: ${output}`}`;
}
