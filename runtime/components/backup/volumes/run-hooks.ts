/**
 * Runs the commands of pods before and after their backup. A command that is still owed is noted in a file,
 * so that a database is unlocked even if the agent restarts in between.
 */
import path from 'node:path';
import { readTextIfPresent, writeFileDurably } from '../../../base/files/durable.ts';
import { rmSync } from '../../../base/host/files.ts';
import { messageOf } from '../../../base/message-of.ts';
import type { Pod } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import type { CriClient } from '../../../kubernetes/node/engine/cri-client.ts';
import { cri } from '../../../kubernetes/node/engine/cri-messages.ts';
import { labelsOfContainer } from '../../../kubernetes/node/pods/labels.ts';
import { hookSecondsOf, rulesOf } from './pod-rules.ts';

/** The time that the commands of a namespace have left in this backup. Each command reduces it. */
export interface HookBudget {
  seconds: number;
  readonly now: () => number;
}

/** A command that unlocks a database gets this time even if the budget is spent. */
const minAfterSeconds = 30;

const owedIn = (directory: string): string => path.join(directory, 'owed-hooks.json');

/** Rejects at the first failure. Call `runAfterHooks` in any case. */
export async function runBeforeHooks(
  engine: CriClient,
  pods: readonly Pod[],
  directory: string,
  budget: HookBudget,
  signal: AbortSignal,
): Promise<void> {
  const owed: Pod[] = [];
  for (const pod of pods) {
    if (budget.seconds <= 0 && hookSecondsOf(pod) > 0) throw new Error(explainSpent(pod));
    if (rulesOf(pod).after !== null) owed.unshift(pod);
    writeFileDurably(owedIn(directory), JSON.stringify(owed));
    const failure = await runHook(engine, pod, 'before', budget, { signal });
    if (failure !== null) throw new Error(failure);
  }
}

/** Returns the failures. */
export async function runAfterHooks(
  engine: CriClient,
  directory: string,
  budget: HookBudget,
): Promise<string[]> {
  const failures = [];
  for (const pod of JSON.parse(readTextIfPresent(owedIn(directory)) ?? '[]'))
    failures.push(await runHook(engine, pod, 'after', budget));
  rmSync(owedIn(directory), { force: true });
  return failures.filter((failure) => failure !== null);
}

/** A failure never quotes the command's output, which may have secrets and would be sent as an alert. */
async function runHook(
  engine: CriClient,
  pod: Pod,
  moment: 'before' | 'after',
  budget: HookBudget,
  options = {},
): Promise<string | null> {
  const hook = rulesOf(pod)[moment];
  if (hook === null) return null;
  const allowed = Math.max(Math.ceil(budget.seconds), moment === 'after' ? minAfterSeconds : 1);
  const timeout = Math.min(hook.timeoutSeconds, allowed);
  const began = budget.now();
  const spentSeconds = () => (budget.now() - began) / 1000;
  try {
    const { containers } = await engine.listContainers({
      filter: { labelSelector: labelsOfContainer(pod, hook.container) },
    });
    const containerId = containers.find(({ state }) => state === cri.containerState.running)?.id;
    if (containerId === undefined) throw new Error(`its container ${hook.container} does not run`);
    const { exitCode } = await engine.execSync({ containerId, cmd: hook.command, timeout }, options);
    if (exitCode !== 0) throw new Error(`exit code ${exitCode}`);
    return null;
  } catch (error) {
    if (hook.mayFail) return null;
    if (spentSeconds() >= allowed) return explainSpent(pod);
    const { namespace, name } = pod.metadata ?? {};
    return `The command of the pod ${namespace}/${name} ${moment} the backup has failed (${messageOf(error)}): try it with "kubectl exec".`;
  } finally {
    budget.seconds -= spentSeconds();
  }
}

function explainSpent({ metadata }: Pod): string {
  return `The commands of the pods in the namespace ${metadata?.namespace} have used up their time: shorten them, or raise hookSeconds of the addon backup.`;
}
