/** `trivet check-hardware`: prints a report about a machine's hardware. */
import { type AgentAddress, askAgent } from '../admin/client.ts';
import { alignColumns } from './align-columns.ts';

export async function checkHardwareCommand(agent: AgentAddress, json: boolean): Promise<void> {
  const findings = await askAgent(agent, 'system.hardware');
  const lines = alignColumns(findings.map(({ result, topic, text }) => [result, topic, text]));
  process.stdout.write(`${json ? JSON.stringify(findings, null, 2) : lines.join('\n')}\n`);
}
