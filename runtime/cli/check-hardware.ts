/** `trivet check-hardware`: prints a report about a machine's hardware. */
import { type AgentAddress, askAgent } from '../admin/client.ts';
import { alignColumns } from './align-columns.ts';
import type { Input } from './words/command.ts';

export async function checkHardwareCommand(agent: AgentAddress, input: Input): Promise<void> {
  const findings = await askAgent(agent, 'system.hardware');
  const lines = alignColumns(findings.map(({ result, topic, text }) => [result, topic, text]));
  process.stdout.write(`${input.flag('json') ? JSON.stringify(findings, null, 2) : lines.join('\n')}\n`);
}
