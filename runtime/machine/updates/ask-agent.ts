/**
 * Asks the agent once, through its socket, for the facts that decide whether this version of the system is
 * healthy.
 */

import { askAgent as askOnce, connectAdmin } from '../../admin/client.ts';
import { messageOf } from '../../base/message-of.ts';
import { type Contacts, noContacts } from './contacts.ts';
import type { ContainerCheck, HealthLook } from './health.ts';

/** The time limit is long, so that a good version does not fail its trial on a slow machine. */
const patience = { timeoutMilliseconds: 30_000 };

/** Null if the agent does not answer. */
export async function askAgent(socket: string): Promise<HealthLook['agent']> {
  const client = await connectAdmin(socket).catch(() => null);
  if (client === null) return null;
  try {
    const info = await client.request('node.info', {}, patience);
    const { self, leader, nodes, failingComponents, addonStates, refusal } = await client.request(
      'status',
      {},
      patience,
    );
    const voters = nodes.filter((node) => node.role === 'voter');
    return {
      uptimeSeconds: info.uptimeSeconds,
      state: self.state,
      seesLeader: leader !== null,
      votersOnline: voters.filter((node) => node.online).length,
      voters: voters.length,
      ...(refusal && { refusal }),
      ...(failingComponents && { failingComponents }),
      ...(addonStates && { addons: addonStates }),
    };
  } catch {
    return null;
  } finally {
    client.close();
  }
}

/** Lets the agent start a container. Never rejects. */
export async function askContainers(socket: string): Promise<ContainerCheck> {
  try {
    return await askOnce(socket, 'containers.check', {}, { timeoutMilliseconds: 120_000 });
  } catch (error) {
    return { kind: 'failed', problem: messageOf(error) };
  }
}

/** The agent probes, because the units for updates have no network. Without its answer, all count as lost. */
export function askContacts(socket: string): Promise<Contacts> {
  return askOnce(socket, 'update.contacts', {}, patience).catch(() => noContacts);
}
