/**
 * `trivet reset`: lists what a factory reset would delete. It resets the machine only if `--confirm` names
 * the machine.
 */
import { type AgentAddress, askAgent } from '../admin/client.ts';
import type { ResetAnswer } from '../admin/protocol.ts';
import { CommandError } from './words/command-error.ts';

export interface ResetOptions {
  readonly agent: AgentAddress;
  readonly confirm: string | null;
  readonly json: boolean;
}

export async function resetCommand({ agent, confirm, json }: ResetOptions): Promise<void> {
  const params = confirm === null ? {} : { confirm };
  const answer = await askAgent(agent, 'system.reset', params);
  process.stdout.write(json ? `${JSON.stringify(answer, null, 2)}\n` : formatReset(answer));
  if (!answer.done) {
    throw new CommandError(`Nothing was done. To go on: trivet reset --confirm ${answer.plan.name}`);
  }
}

export function formatReset({ done, plan }: ResetAnswer): string {
  const lines = [
    `machine:   ${plan.name}`,
    ...plan.losses.map((loss) => `lost:      ${loss}`),
    `cluster:   ${plan.quorum}`,
    ...(done ? ['The machine restarts as a new one.'] : []),
  ];
  return `${lines.join('\n')}\n`;
}
