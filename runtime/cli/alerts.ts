/** `trivet alerts list` and `trivet alerts test`. */
import { type AgentAddress, askAgent } from '../admin/client.ts';
import { textOf } from '../components/alerts/messages.ts';
import { printText } from './print.ts';
import type { Input } from './words/command.ts';
import { CommandError } from './words/command-error.ts';

export async function alertsCommand(agent: AgentAddress, input: Input): Promise<void> {
  const [operation = 'list'] = input.args;
  if (operation === 'list') {
    const answer = await askAgent(agent, 'alerts.list');
    const lines = [
      textOf(answer) || 'No alert is firing.',
      ...answer.warnings.map((text) => `warning: ${text}`),
    ];
    printText(input, answer, `${lines.join('\n')}\n`);
    return;
  }
  if (operation !== 'test')
    throw new CommandError(
      `"trivet alerts" has no operation ${JSON.stringify(operation)}: use list or test.`,
      2,
    );
  const answer = await askAgent(agent, 'alerts.test');
  printText(input, answer, answer.sent.map((receiver) => `Sent to ${receiver}.\n`).join(''));
  if (answer.failures.length > 0) throw new CommandError(answer.failures.join('\n'), 1);
}
