/** Asks this machine's agent before `trivet update install` restarts the machine. */
import { setTimeout as pause } from 'node:timers/promises';
import { askAgent, isAdminError } from '../admin/client.ts';
import type { RestartAnswer } from '../admin/updates.ts';
import { explainQuorumLoss } from '../agent/administration/reset-plan.ts';
import { awaitRestart, type RestartOptions } from '../machine/updates/await-restart.ts';
import { CommandError } from './words/command-error.ts';

interface RestartOrder extends Pick<RestartOptions, 'isUnattended' | 'tell'> {
  readonly version: string;
  readonly force: boolean;
  readonly pause?: RestartOptions['pause'];
}

/** Resolves when the machine may restart. Rejects with `CommandError` if it must not. */
export async function prepareRestart(socket: string, order: RestartOrder): Promise<void> {
  const { version, force, isUnattended } = order;
  let mayRecover = true;
  const judgeFailure = async (error: unknown): Promise<RestartAnswer | null> => {
    if (force) return null;
    const risk = isUnattended ? null : await checkQuorum(socket);
    if (risk !== null || !mayRecover || !isTransient(error)) return risk;
    mayRecover = false;
    return { kind: 'wait', text: 'The cluster does not answer yet.' };
  };
  const refusal = await awaitRestart({
    pause: (seconds) => pause(seconds * 1_000),
    ...order,
    ask: (waitedSeconds) =>
      askAgent(socket, 'update.restart', { version, retry: false, force, waitedSeconds }).catch(judgeFailure),
  });
  if (refusal !== null)
    throw new CommandError(`Version ${version} is installed, but the machine does not restart. ${refusal}`);
}

/** An election, or an agent that is starting or stopping, is no reason to skip the drain. */
function isTransient(error: unknown): boolean {
  return isAdminError(error) && ['notPossible', 'unavailable', 'closed'].includes(error.reason ?? error.code);
}

/** Makes the site forget that this version has failed. With `force`, the request begins no turn. */
export async function announceRetry(socket: string, version: string): Promise<void> {
  await askAgent(socket, 'update.restart', { version, retry: true, force: true, waitedSeconds: 0 }).catch(
    () => null,
  );
}

/** For a machine without the Kubernetes API. Two voters always lose their quorum in a restart. */
async function checkQuorum(socket: string): Promise<RestartAnswer | null> {
  const status = await askAgent(socket, 'status').catch(() => null);
  if (status === null || status.nodes.filter(({ role }) => role === 'voter').length < 3) return null;
  const text = explainQuorumLoss(status);
  return text === null ? null : { kind: 'risk', text };
}
