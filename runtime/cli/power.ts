/** `trivet reboot` and `trivet shutdown`. */
import { type AgentAddress, askAgent } from '../admin/client.ts';
import { powerRequestMilliseconds } from '../admin/stop-pods.ts';
import { CommandError } from './words/command-error.ts';

export interface PowerOptions {
  readonly agent: AgentAddress;
  readonly force: boolean;
  readonly json: boolean;
}

const patiently = { timeoutMilliseconds: powerRequestMilliseconds };

export async function powerCommand(
  action: 'reboot' | 'shutdown',
  { agent, force, json }: PowerOptions,
): Promise<void> {
  const answer = await askAgent(agent, 'system.power', { action, force }, patiently);
  const text = `${answer.name} ${action === 'reboot' ? 'restarts' : 'is switched off'} now.`;
  process.stdout.write(`${json ? JSON.stringify(answer) : text}\n`);
}

export interface SiteOptions extends Omit<PowerOptions, 'force'> {
  readonly confirm: string | null;
}

export async function shutDownSiteCommand({ agent, confirm, json }: SiteOptions): Promise<void> {
  const answer = await askAgent(agent, 'site.shutdown', { confirm }, patiently);
  process.stdout.write(`${json ? JSON.stringify(answer) : answer.sentences.join('\n')}\n`);
  if (!answer.isDone)
    throw new CommandError(`Nothing was done. To go on, repeat the command with --confirm ${answer.cluster}`);
  const left = answer.machines.filter(({ state }) => state === 'unable');
  if (left.length > 0)
    throw new CommandError(`Switch these machines off yourself: ${left.map(({ name }) => name).join(', ')}.`);
}
