/** Lists the machine's services (`system.services`), as systemd sees them. */
import { promisify } from 'node:util';
import type { ServiceState } from '../../admin/protocol.ts';
import { AdminRefusal } from '../../admin/server.ts';
import { execFile } from '../../base/host/programs.ts';

const run = promisify(execFile);
const limitMilliseconds = 20_000;
/** Trivet's own units, and the services of the system that a node needs. */
const patterns = [
  'trivet*.service',
  'containerd.service',
  'systemd-networkd.service',
  'systemd-resolved.service',
  'systemd-timesyncd.service',
];
const properties = ['Id', 'Description', 'ActiveState', 'SubState', 'Result', 'NRestarts'];

/** Rejects with `AdminRefusal` if systemd does not answer. */
export async function listServices(): Promise<readonly ServiceState[]> {
  const words = ['show', `--property=${properties.join(',')}`, '--', ...patterns];
  try {
    const { stdout } = await run('systemctl', words, { timeout: limitMilliseconds });
    return parseServices(stdout);
  } catch {
    throw new AdminRefusal('notPossible', 'The services cannot be listed: systemd does not answer here.');
  }
}

/** Reads the output of `systemctl show`: a block of `NAME=VALUE` lines for each unit. */
export function parseServices(text: string): readonly ServiceState[] {
  return text
    .split('\n\n')
    .map((block) => new Map(block.split('\n').map((line) => splitLine(line))))
    .filter((unit) => unit.has('Id'))
    .map((unit) => ({
      name: (unit.get('Id') ?? '').replace(/\.service$/, ''),
      description: unit.get('Description') ?? '',
      state: unit.get('ActiveState') ?? 'unknown',
      detail: unit.get('SubState') ?? '',
      result: unit.get('Result') ?? '',
      restarts: Number(unit.get('NRestarts') ?? 0),
    }))
    .sort((a, b) => (a.name < b.name ? -1 : 1));
}

function splitLine(line: string): readonly [string, string] {
  const at = line.indexOf('=');
  return [line.slice(0, at), line.slice(at + 1)];
}
