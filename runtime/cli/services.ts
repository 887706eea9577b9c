/** `trivet services`: lists the services of a machine. */
import { type AgentAddress, askAgent } from '../admin/client.ts';
import type { ServiceState } from '../admin/protocol.ts';
import type { Input } from './words/command.ts';

export async function servicesCommand(agent: AgentAddress, input: Input): Promise<void> {
  const services = await askAgent(agent, 'system.services');
  process.stdout.write(
    `${input.flag('json') ? JSON.stringify(services, null, 2) : formatServices(services)}\n`,
  );
}

export function formatServices(services: readonly ServiceState[]): string {
  const rows = services.map((service) => [service.name, stateOf(service), service.description]);
  const widths = [0, 1].map((column) => Math.max(0, ...rows.map((row) => row[column]?.length ?? 0)));
  return rows
    .map((row) =>
      row
        .map((cell, i) => cell.padEnd(widths[i] ?? 0))
        .join('  ')
        .trimEnd(),
    )
    .join('\n');
}

function stateOf({ state, detail, result, restarts }: ServiceState): string {
  const reason = result === 'success' || result === '' ? '' : ` (${result})`;
  const again = restarts > 0 ? `, restarted ${restarts === 1 ? 'once' : `${restarts} times`}` : '';
  return `${state === 'active' || detail === 'dead' ? detail : state}${reason}${again}`;
}
