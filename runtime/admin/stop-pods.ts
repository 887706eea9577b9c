/** The request that every planned restart sends first, so that pods get their grace periods. */
import { type AgentAddress, askAgent } from './client.ts';

/** The longest grace period of five minutes, and the time of the critical pods after it. */
export const stopPodsMilliseconds = 360_000;
/** The time limit for a request that stops pods before it answers. */
export const powerRequestMilliseconds = stopPodsMilliseconds + 60_000;

/** Never rejects, because a machine whose agent or engine is broken must still restart. */
export async function stopPodsFirst(agent: AgentAddress): Promise<void> {
  await askAgent(agent, 'pods.stop', {}, { timeoutMilliseconds: stopPodsMilliseconds }).catch(() => null);
}
