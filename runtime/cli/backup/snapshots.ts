/** `trivet volumes snapshot` copies claims, and `trivet volumes revert` gives them those files again. */

import type { AgentAddress } from '../../admin/client.ts';
import { print } from '../print.ts';
import type { Input } from '../words/command.ts';
import { usageError } from '../words/command-error.ts';
import { noLimit, withAgent } from './connection.ts';
import { claimIn } from './move-claim.ts';
import { stepPrinter } from './report.ts';

export async function snapshotCommand(agent: () => AgentAddress, input: Input): Promise<void> {
  const claim = claimIn(input);
  const options = { ...noLimit, onEvent: stepPrinter(input) };
  if (input.args[0] === 'revert') {
    const params = { snapshot: claim, confirm: input.text('confirm') ?? '' };
    const answer = await withAgent(agent(), (client) => client.request('volumes.revert', params, options));
    return print(input, answer, [
      ...answer.claims.map((one) => `The PVC ${one} is reverted.`),
      ...answer.notes,
    ]);
  }
  const name = input.text('name');
  if (name !== undefined && !/^[a-z0-9]([a-z0-9-]{0,38}[a-z0-9])?$/.test(name))
    throw usageError('--name must have at most 40 small letters, digits and dashes, such as before-import.');
  const answer = await withAgent(agent(), (client) =>
    client.request('volumes.snapshot', { claim, name }, options),
  );
  print(input, answer, [
    ...answer.snapshots.map((one) => `The snapshot ${one} is complete.`),
    ...answer.notes,
    `To go back: trivet volumes revert ${answer.snapshots[0]}`,
  ]);
}
