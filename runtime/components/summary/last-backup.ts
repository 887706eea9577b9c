/** Reads when the last complete backup began. Needs no quorum. */
import { addonSettings } from '../../config/addons/list.ts';
import { decodeFrom } from '../../kubernetes/client/object-records.ts';
import type { NodeServices } from '../component.ts';
import { readSystemMap } from '../site-copy/stored-objects.ts';

/** A number is in milliseconds since 1970. */
export type LastBackup = number | 'off' | 'none';

/** Rejects if the record cannot be read. */
export async function readLastBackup({
  config,
  store,
  credentials,
}: Pick<NodeServices, 'config' | 'store' | 'credentials'>): Promise<LastBackup> {
  if (!addonSettings(config(), 'backup').enabled) return 'off';
  const { recordRef, runRecord } = await import('../backup/addon/own-objects.ts');
  const record = decodeFrom(await readSystemMap(store, recordRef.name), runRecord);
  // A restored site has the record of the original.
  return (record?.clusterId === credentials().clusterId ? record.completeAt : null) ?? 'none';
}
