/** Finds out what an update must be compatible with (`require-compatible.ts`). */
import { askAgent } from '../../admin/client.ts';
import { readTextIfPresent } from '../../base/files/durable.ts';
import { protocolOf } from '../../base/previous-version.ts';
import { protocol } from '../../base/protocol.ts';
import { featureFormats } from './data-formats.ts';
import { hasFileSlots } from './device.ts';
import type { MachineUse } from './require-compatible.ts';

/** A machine whose agent does not answer counts as a member, because it may have data. */
export async function observeUse(socket: string): Promise<MachineUse> {
  const status = await askAgent(socket, 'status').catch(() => null);
  const isBlank = status?.self.state === 'waiting' || status?.self.state === 'blank';
  // Without a leader, the protocols of the other members are unknown.
  const siteProtocol = status?.leader ? protocolOf(status) : protocol;
  // With slots in files, the kernel is not a part of the version.
  const modules = hasFileSlots ? null : readTextIfPresent('/proc/modules');
  return {
    siteProtocol: isBlank ? null : siteProtocol,
    features: featureFormats.filter((name) => status?.features?.includes(name)),
    drivers: modules?.match(/^\w+/gm) ?? [],
  };
}
