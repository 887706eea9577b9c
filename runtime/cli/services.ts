/** `trivet services`: lists the services of a machine. */
import { type AgentAddress, askAgent } from '../admin/client.ts';
import type { ServiceState } from '../admin/protocol.ts';
import { alignColumns } from './align-columns.ts';
import { printText } from './print.ts';
import type { Input } from './words/command.ts';

export async function servicesCommand(agent: AgentAddress, input: Input): Promise<void> {
  const services = await askAgent(agent, 'system.services');
  printText(input, services, `${formatServices(services)}\n`);
}

export function formatServices(services: readonly ServiceState[]): string {
  const rows = services.map((service) => [service.name, stateOf(service), service.description]);
  return alignColumns(rows).join('\n');
}

function stateOf({ state, detail, result, restarts }: ServiceState): string {
  const reason = result === 'success' || result === '' ? '' : ` (${result})`;
  const again = restarts > 0 ? `, restarted ${restarts === 1 ? 'once' : `${restarts} times`}` : '';
  return `${state === 'active' || detail === 'dead' ? detail : state}${reason}${again}`;
}
