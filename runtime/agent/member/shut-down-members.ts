/**
 * Tells members to switch themselves off. The requests go directly from member to member, so they need no
 * quorum. `components/power` does the rest of a site's shutdown.
 */
import type { NodeStatus } from '../../admin/protocol.ts';
import type { MachineOutcome } from '../../admin/site-shutdown.ts';
import { writeFileSync } from '../../base/host/files.ts';
import { hasPowerSwitch } from '../../base/local-node.ts';
import { packageDirectory } from '../../base/package-version.ts';
import { type DevicePaths, devicePaths, readImageFactsIfValid } from '../../machine/updates/device.ts';

export interface ShutDownOptions {
  readonly nodes: readonly Pick<NodeStatus, 'id' | 'name'>[];
  readonly ownId: string;
  /** Sends `cluster.shutDown`, also to this member. */
  readonly send: (id: string, params: { isMeant: boolean }) => Promise<unknown>;
}

/** Answers `cluster.shutDown`. Only files are written: a unit of the machine does the rest. */
export function shutDownMachine(
  { isMeant }: { isMeant: boolean },
  canSwitchOff = hasPowerSwitch || (packageDirectory === null && readImageFactsIfValid() !== null),
  paths: Pick<DevicePaths, 'siteShutdown' | 'powerRequests'> = devicePaths,
): Pick<MachineOutcome, 'state'> {
  if (!canSwitchOff) return { state: 'unable' };
  if (!isMeant) return { state: 'ready' };
  writeFileSync(paths.siteShutdown, '');
  writeFileSync(paths.powerRequests.shutdown, '');
  return { state: 'off' };
}

/** @param names null only asks whether the members could do it */
export async function shutDownMembers(
  { nodes, ownId, send }: ShutDownOptions,
  names: readonly string[] | null,
): Promise<readonly MachineOutcome[]> {
  const tell = async ({ id, name }: ShutDownOptions['nodes'][number]): Promise<MachineOutcome> => {
    try {
      return { name, state: ((await send(id, { isMeant: names !== null })) as MachineOutcome).state };
    } catch {
      return { name, state: 'unreachable' };
    }
  };
  const chosen = nodes.filter(({ name }) => names?.includes(name) ?? true);
  const others = await Promise.all(chosen.filter(({ id }) => id !== ownId).map(tell));
  // This machine comes last, because its agent must live until the others have got the request.
  const own = await Promise.all(chosen.filter(({ id }) => id === ownId).map(tell));
  return [...others, ...own].sort((one, other) => one.name.localeCompare(other.name));
}
