/** `trivet reboot` and `trivet shutdown`. */
import { type AgentAddress, askAgent } from '../admin/client.ts';
import { powerRequestMilliseconds } from '../admin/stop-pods.ts';
import type { Input } from './words/command.ts';
import { CommandError } from './words/command-error.ts';

const patiently = { timeoutMilliseconds: powerRequestMilliseconds };

export async function powerCommand(
  agent: AgentAddress,
  input: Input,
  action: 'reboot' | 'shutdown',
): Promise<void> {
  const answer = await askAgent(agent, 'system.power', { action, force: input.flag('force') }, patiently);
  const text = `${answer.name} ${action === 'reboot' ? 'restarts' : 'is switched off'} now.`;
  process.stdout.write(`${input.flag('json') ? JSON.stringify(answer) : text}\n`);
}

export async function shutDownSiteCommand(agent: AgentAddress, input: Input): Promise<void> {
  const confirm = input.text('confirm') ?? null;
  const answer = await askAgent(agent, 'site.shutdown', { confirm }, patiently);
  process.stdout.write(`${input.flag('json') ? JSON.stringify(answer) : answer.sentences.join('\n')}\n`);
  if (!answer.isDone)
    throw new CommandError(`Nothing was done. To go on, repeat the command with --confirm ${answer.cluster}`);
  const left = answer.machines.filter(({ state }) => state === 'unable');
  if (left.length > 0)
    throw new CommandError(`Switch these machines off yourself: ${left.map(({ name }) => name).join(', ')}.`);
}
