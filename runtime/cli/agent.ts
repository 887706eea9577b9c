/** `trivet agent`: runs the node with its configuration until it is stopped. */

import { runAgent } from '../agent/agent.ts';
import { containFaults } from '../components/runner/fault-scope.ts';
import type { ConfigPaths } from '../config/load.ts';

/** Resolves when the agent has stopped after a signal. */
export async function agentCommand(paths: ConfigPaths): Promise<void> {
  containFaults();
  await runAgent(paths);
}
