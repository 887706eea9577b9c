/** Stops `trivet install` before it replaces a program whose site this version would break. */
import { askAgent } from '../admin/client.ts';
import { findRefusal } from '../agent/refusing.ts';
import { isComplete } from '../config/layers.ts';
import { loadConfig } from '../config/load.ts';
import type { Machine } from '../machine/install/machine.ts';
import { installPaths } from '../machine/install/paths.ts';
import { isFromEarlierProtocol } from '../migrations/update-of-site.ts';
import { CommandError } from './words/command-error.ts';

/** An installation without slots has no trial, so the agent's own refusal would leave the machine idle. */
export async function requireNoObstacle({ at }: Pick<Machine, 'at'>): Promise<void> {
  if (!isFromEarlierProtocol(at(installPaths.data))) return;
  const { config } = loadConfig({
    image: at(installPaths.ownConfig),
    bootPartition: at(installPaths.config),
    collected: null,
    credentials: null,
  });
  if (!isComplete(config)) return;
  await flushState(config.admin.socket);
  const refusal = await findRefusal(config);
  if (refusal) throw new CommandError(refusal);
}

/**
 * A running agent updates `state.db` only once an hour, and when a backup begins. Without its answer, the
 * file is read as it is, which can only show an obstacle that is gone.
 */
async function flushState(socket: string): Promise<void> {
  const patience = { timeoutMilliseconds: 120_000 };
  await askAgent(socket, 'backup.open', {}, patience)
    .then(({ id }) => askAgent(socket, 'backup.close', { id }))
    .catch(() => {});
}
