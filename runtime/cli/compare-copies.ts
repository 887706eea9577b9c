/** `trivet volumes compare`: begins a comparison, or joins the running one, and waits for its result. */
import { setTimeout as pause } from 'node:timers/promises';
import { askAgent } from '../admin/client.ts';
import { agentOf } from './commands/reach-node.ts';
import type { Input } from './words/command.ts';
import { CommandError, usageError } from './words/command-error.ts';

const lookMilliseconds = 5_000;

export async function compareCommand(input: Input): Promise<void> {
  const [, namespace, claim] = /^([a-z0-9-]+)\/([a-z0-9.-]+)$/.exec(input.args[1] ?? '') ?? [];
  if (!namespace || !claim) throw usageError('Name the PVC as NAMESPACE/PVC, as "trivet volumes" shows it.');
  const ask = (begin: boolean) => askAgent(agentOf(input), 'volumes.compare', { namespace, claim, begin });
  let answer = await ask(true);
  for (let shown = ''; answer.percent !== null; answer = await ask(false)) {
    if (answer.sentence !== shown) process.stderr.write(`${answer.sentence}\n`);
    shown = answer.sentence;
    await pause(lookMilliseconds);
  }
  if (input.flag('json')) process.stdout.write(`${JSON.stringify(answer)}\n`);
  if (answer.differingBlocks > 0) throw new CommandError(answer.sentence);
  if (!input.flag('json')) process.stdout.write(`${answer.sentence}\n`);
}
