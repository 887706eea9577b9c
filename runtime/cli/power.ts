/** `trivet reboot` and `trivet shutdown`. */
import { type AgentAddress, askAgent } from '../admin/client.ts';

export interface PowerOptions {
  readonly agent: AgentAddress;
  readonly force: boolean;
  readonly json: boolean;
}

export async function powerCommand(
  action: 'reboot' | 'shutdown',
  { agent, force, json }: PowerOptions,
): Promise<void> {
  const answer = await askAgent(agent, 'system.power', { action, force });
  const text = `${answer.name} ${action === 'reboot' ? 'restarts' : 'is switched off'} now.`;
  process.stdout.write(`${json ? JSON.stringify(answer) : text}\n`);
}
