/** `trivet alerts list` and `trivet alerts test`. */
import { type AgentAddress, askAgent } from '../admin/client.ts';
import { textOf } from '../components/alerts/messages.ts';
import type { Input } from './words/command.ts';
import { CommandError } from './words/command-error.ts';

export async function alertsCommand(agent: AgentAddress, input: Input): Promise<void> {
  const [operation = 'list'] = input.args;
  const print = (answer: object, lines: readonly string[]) => {
    const shown = input.flag('json') ? [JSON.stringify(answer, null, 2)] : lines;
    process.stdout.write(shown.map((line) => `${line}\n`).join(''));
  };
  if (operation === 'list') {
    const answer = await askAgent(agent, 'alerts.list');
    print(answer, [
      textOf(answer) || 'No alert is firing.',
      ...answer.warnings.map((text) => `warning: ${text}`),
    ]);
    return;
  }
  if (operation !== 'test')
    throw new CommandError(
      `"trivet alerts" has no operation ${JSON.stringify(operation)}: use list or test.`,
      2,
    );
  const answer = await askAgent(agent, 'alerts.test');
  print(
    answer,
    answer.sent.map((receiver) => `Sent to ${receiver}.`),
  );
  if (answer.failures.length > 0) throw new CommandError(answer.failures.join('\n'), 1);
}
