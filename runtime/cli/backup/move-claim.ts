/** `trivet volumes move` gives a claim a volume on another node or disk, or of another class. */

import type { AgentAddress } from '../../admin/client.ts';
import type { Destination } from '../../cluster/backup/methods.ts';
import { print } from '../print.ts';
import type { Input } from '../words/command.ts';
import { usageError } from '../words/command-error.ts';
import { noLimit, withAgent } from './connection.ts';
import { stepPrinter } from './report.ts';

export async function moveCommand(agent: () => AgentAddress, input: Input): Promise<void> {
  const claim = claimIn(input);
  const destination = destinationOf(input);
  if (!Object.values(destination).some(Boolean))
    throw usageError('Say where the PVC goes: --to-node NAME, --to-disk NAME or --to-class NAME.');
  const { notes } = await withAgent(agent(), (client) =>
    client.request('volumes.move', { claim, ...destination }, { ...noLimit, onEvent: stepPrinter(input) }),
  );
  print(input, { claim, moved: true, notes }, [`The PVC ${claim} is moved.`, ...notes]);
}

export function claimIn({ args: [, claim = ''] }: Input): string {
  if (/^[a-z0-9][a-z0-9-]*\/[a-z0-9][a-z0-9.-]*$/.test(claim)) return claim;
  throw usageError('Name the PVC as NAMESPACE/PVC, as "trivet volumes" shows it.');
}

export function destinationOf(input: Input): Destination {
  return { storageClass: input.text('toClass'), node: input.text('toNode'), disk: input.text('toDisk') };
}
