/** The methods of `trivet backups`. */
import * as z from 'zod';
import { MethodTable, typed } from '../../../admin/methods.ts';
import type { Progress } from '../../../admin/protocol.ts';
import type { Manifest } from '../../../cluster/backup/manifest.ts';
import type { ChosenBackup, ClaimStatus, RestoredClaim } from '../../../cluster/backup/methods.ts';
import type { StoredBackup } from '../../../cluster/backup/repository.ts';
import { savedClaim } from '../methods.ts';

export const methods = new MethodTable({
  'backups.list': { result: typed<readonly StoredBackup[]>(), role: 'read' },
  'backups.show': {
    params: () => z.object({ id: z.string() }),
    result: typed<ChosenBackup>(),
    role: 'read',
    audited: ['id'],
  },
  'backups.status': {
    result: typed<{ claims: readonly ClaimStatus[]; warnings: readonly string[] }>(),
    role: 'read',
  },
  'backups.run': { result: typed<{ id: string; manifest: Manifest }>(), role: 'backup' },
  'backups.check': { role: 'backup' },
  'backups.delete': { params: () => z.object({ id: z.string().min(1) }), audited: ['id'] },
  /** Lets a restored site write to its repository. */
  'backups.takeOver': {},
  'backups.restoreClaim': {
    params: savedClaim,
    result: typed<RestoredClaim>(),
    event: typed<Progress>(),
    audited: ['node', 'id', 'as'],
  },
});

declare module '../../../admin/methods.ts' {
  interface AdminMethods extends MethodsOf<typeof methods> {}
}
