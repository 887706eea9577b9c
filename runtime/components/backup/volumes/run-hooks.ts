/**
 * Runs the commands of pods before and after their backup. A command that is still owed is noted in a file,
 * so that a database is unlocked even if the agent restarts in between.
 */
import { rmSync } from 'node:fs';
import path from 'node:path';
import { readTextIfPresent, writeFileDurably } from '../../../base/files/durable.ts';
import { messageOf } from '../../../base/message-of.ts';
import type { Pod } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import type { CriClient } from '../../../kubernetes/node/engine/cri-client.ts';
import { cri } from '../../../kubernetes/node/engine/cri-messages.ts';
import { labelsOfContainer } from '../../../kubernetes/node/pods/labels.ts';
import { rulesOf } from './pod-rules.ts';

const owedIn = (directory: string): string => path.join(directory, 'owed-hooks.json');

/** Rejects at the first failure. Call `runAfterHooks` in any case. */
export async function runBeforeHooks(
  engine: CriClient,
  pods: readonly Pod[],
  directory: string,
  signal: AbortSignal,
): Promise<void> {
  const owed: Pod[] = [];
  for (const pod of pods) {
    if (rulesOf(pod).after !== null) owed.unshift(pod);
    writeFileDurably(owedIn(directory), JSON.stringify(owed));
    const failure = await runHook(engine, pod, 'before', { signal });
    if (failure !== null) throw new Error(failure);
  }
}

/** Returns the failures. */
export async function runAfterHooks(engine: CriClient, directory: string): Promise<string[]> {
  const failures = [];
  for (const pod of JSON.parse(readTextIfPresent(owedIn(directory)) ?? '[]'))
    failures.push(await runHook(engine, pod, 'after'));
  rmSync(owedIn(directory), { force: true });
  return failures.filter((failure) => failure !== null);
}

/** A failure never quotes the command's output, which may have secrets and would be sent as an alert. */
async function runHook(
  engine: CriClient,
  pod: Pod,
  moment: 'before' | 'after',
  options = {},
): Promise<string | null> {
  const hook = rulesOf(pod)[moment];
  if (hook === null) return null;
  try {
    const { containers } = await engine.listContainers({
      filter: { labelSelector: labelsOfContainer(pod, hook.container) },
    });
    const containerId = containers.find(({ state }) => state === cri.containerState.running)?.id;
    if (containerId === undefined) throw new Error(`its container ${hook.container} does not run`);
    const { exitCode } = await engine.execSync(
      { containerId, cmd: hook.command, timeout: hook.timeoutSeconds },
      options,
    );
    if (exitCode !== 0) throw new Error(`exit code ${exitCode}`);
    return null;
  } catch (error) {
    if (hook.mayFail) return null;
    const { namespace, name } = pod.metadata ?? {};
    return `The command of the pod ${namespace}/${name} ${moment} the backup has failed (${messageOf(error)}): try it with "kubectl exec".`;
  }
}
