/**
 * `trivet reset`: lists what a factory reset would delete. It resets the machine only if `--confirm` names
 * the machine.
 */

import { type AdminClient, type AgentAddress, connectAdmin } from '../admin/client.ts';
import type { ResetAnswer } from '../admin/protocol.ts';
import {
  canEvacuate,
  formatCosts,
  noCosts,
  readCosts,
  requireConsent,
  saveVolumes,
  type VolumeCosts,
} from './volume-costs.ts';
import type { Input } from './words/command.ts';
import { CommandError } from './words/command-error.ts';

/** @param leave takes the machine out of its cluster first */
export async function resetCommand(
  agent: AgentAddress,
  input: Input,
  leave?: (client: AdminClient) => Promise<void>,
): Promise<void> {
  const confirm = input.text('confirm') ?? null;
  const [loseVolumes, json] = [input.flag('loseVolumes'), input.flag('json')];
  const client = await connectAdmin(agent);
  try {
    let answer = await client.request('system.reset');
    const { name, volumes: onDisks = [] } = answer.plan;
    if (confirm !== null && confirm !== name)
      throw new CommandError(
        `"${confirm}" is not the name of this machine, which is "${name}". Nothing was done.`,
      );
    const status = await client.request('status');
    const known = await readCosts(client, status, name);
    // Only the disks know the volumes that have no object.
    const others = onDisks.filter(({ isClaimed }) => known === null || !isClaimed).map(({ title }) => title);
    const withOthers = ({ lost, degraded }: VolumeCosts) => ({
      lost: [...new Set([...lost, ...others])],
      degraded,
    });
    const moving = known !== null && canEvacuate(status, name) ? [...known.lost, ...known.degraded] : [];
    let volumes = withOthers(moving.length > 0 ? noCosts : (known ?? noCosts));
    if (confirm !== null) {
      requireConsent(name, volumes, { loseVolumes });
      volumes = withOthers((await saveVolumes(client, status, name, { loseVolumes, json })) ?? noCosts);
      await leave?.(client);
      answer = await client.request('system.reset', { confirm });
    }
    process.stdout.write(
      json
        ? `${JSON.stringify({ ...answer, volumes, moving }, null, 2)}\n`
        : formatReset(answer, volumes, moving),
    );
    const words = `--confirm ${name}${volumes.lost.length > 0 ? ' --lose-volumes' : ''}`;
    if (!answer.done) throw new CommandError(`Nothing was done. To go on, repeat the command with ${words}`);
  } finally {
    client.close();
  }
}

function formatReset({ done, plan }: ResetAnswer, volumes: VolumeCosts, moving: readonly string[]): string {
  const lines = [
    `machine:   ${plan.name}`,
    ...plan.losses.map((loss) => `lost:      ${loss}`),
    ...(done ? [] : moving.map((title) => `moves:     ${title}, to another machine first`)),
    `${formatCosts(volumes)}cluster:   ${plan.quorum}`,
    ...(done ? ['The machine restarts as a new one.'] : []),
  ];
  return `${lines.join('\n')}\n`;
}
