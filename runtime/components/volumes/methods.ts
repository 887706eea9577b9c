/** The methods of `trivet volumes` about the volumes and disks that machines have. */
import * as z from 'zod';
import { MethodTable, typed } from '../../admin/methods.ts';
import { factsSchema } from '../../kubernetes/node/volumes/volume-labels.ts';
import type { UnusedDisk } from '../../machine/disks/disk-orders.ts';
import type { Acceptance } from '../storage/accept.ts';
import type { StoredAnswer } from './disks/requests.ts';
import type { VolumesAnswer } from './list-volumes.ts';

/** `id` is that of a stored volume, or the name of a PersistentVolume without a claim. */
const volume = () => z.object({ id: factsSchema.shape.name, confirm: z.string().nullable() });

export const methods = new MethodTable({
  'volumes.list': { result: typed<VolumesAnswer>(), role: 'read', isEarly: true },
  'volumes.stored': { result: typed<StoredAnswer>(), role: 'read', isEarly: true },
  'volumes.bringBack': {
    params: () => volume().extend({ claim: factsSchema.shape.claim }),
    result: typed<Acceptance>(),
    audited: ['id'],
  },
  'volumes.erase': { params: volume, result: typed<Acceptance>(), audited: ['id'] },
  'disks.unused': { result: typed<{ disks: readonly UnusedDisk[] }>(), isEarly: true },
  'disks.erase': {
    params: () => z.object({ uuid: z.string(), confirm: z.string().nullable() }),
    result: typed<Acceptance>(),
    audited: ['uuid'],
    isEarly: true,
  },
  'disks.unlock': {
    params: () => z.object({ uuid: z.string(), recoveryKey: z.string().min(1).max(200) }),
    result: typed<Acceptance>(),
    audited: ['uuid'],
    isEarly: true,
  },
});

declare module '../../admin/methods.ts' {
  interface AdminMethods extends MethodsOf<typeof methods> {}
}
