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
  const refusal = await findRefusal(config);
  if (refusal) throw new CommandError(refusal);
}
