/** `trivet devices`: lists what is plugged into the machines, each with its line for a recipe. */
import { type AgentAddress, askAgent } from '../admin/client.ts';
import type { SiteDevices } from '../components/devices/list-devices.ts';
import { alignColumns } from './align-columns.ts';
import { printText } from './print.ts';
import type { Input } from './words/command.ts';

export async function devicesCommand(agent: AgentAddress, input: Input): Promise<void> {
  const site = await askAgent(agent, 'devices.list');
  if (!input.flag('json')) for (const warning of site.warnings) process.stderr.write(`warning: ${warning}\n`);
  printText(input, site, `${formatDevices(site).join('\n')}\n`);
}

export function formatDevices({ devices }: SiteDevices): readonly string[] {
  if (devices.length === 0) return ['No machine has a device that pods could use.'];
  const rows = devices.map(({ node, title, files, names, selector }) => {
    const fields = Object.entries(selector).map(([key, value]) => `${key}: ${JSON.stringify(value)}`);
    const file = selector.path ?? files[0] ?? '-';
    return [node, title || '-', file, names.join(',') || '-', `{ ${fields.join(', ')} }`];
  });
  return [
    ...alignColumns([['NODE', 'DEVICE', 'FILE', 'NAME', 'IN A RECIPE'], ...rows]),
    '',
    'In a recipe: devices: { NAME: { … } }. In a container: resources: { limits: { devices.trivet/NAME: 1 } }',
  ];
}
