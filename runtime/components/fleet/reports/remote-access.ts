/** The part of a report from which operators learn the site's key for the relay, and its machines' keys. */
import { askAgent } from '../../../admin/client.ts';
import type { LiveConfig } from '../../../config/live-config.ts';
import type { Report } from '../format/report.ts';

type RemoteAccess = Report['remoteAccess'];

/** This machine's part. Undefined while the addon `remote-access` does not run, or has no key. */
export async function readRemoteAccess({ addons, admin }: LiveConfig): Promise<RemoteAccess> {
  if (!addons['remote-access']?.enabled) return undefined;
  const status = await askAgent(admin.socket, 'remote-access.status').catch(() => null);
  if (!status?.publicKey) return undefined;
  const { publicKey, relay, isAlwaysOpen, fingerprint } = status;
  return { publicKey, relay, isAlwaysOpen, fingerprints: [fingerprint] };
}

export function joinRemoteAccess(all: readonly RemoteAccess[]): RemoteAccess {
  const parts = all.filter((part) => part !== undefined);
  return parts[0] && { ...parts[0], fingerprints: parts.flatMap(({ fingerprints }) => fingerprints).sort() };
}
