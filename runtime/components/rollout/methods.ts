/** The methods by which `trivet update` works together with the cluster. */
import * as z from 'zod';
import { MethodTable, readToList, typed } from '../../admin/methods.ts';
import type { RolloutAnswer } from '../../admin/protocol.ts';
import { type RestartAnswer, updatePieceBytes } from '../../admin/updates.ts';

const version = () => z.string().min(1).max(64);
const file = () => z.object({ sha256: z.string().regex(/^[0-9a-f]{64}$/) });
const base64 = () => z.string().max(2 * updatePieceBytes);

export const methods = new MethodTable({
  'update.rollout': {
    params: () =>
      z.discriminatedUnion(
        'action',
        [
          z.object({ action: z.enum(['status', 'pause', 'resume', 'unpin']) }),
          /** `retry`: also install versions that have failed before. */
          z.object({ action: z.literal('now'), retry: z.boolean().default(false) }),
          z.object({ action: z.literal('pin'), version: version() }),
        ],
        'this version does not know the request',
      ),
    result: typed<RolloutAnswer>(),
    role: readToList,
    isRedacted: true,
    audited: ['action', 'version'],
    // `trivet update install --all` asks for hours.
    isRepeated: ({ action }) => action === 'status',
  },
  /** Asks whether this machine may start the version that it has installed. It is sent again and again. */
  'update.restart': {
    params: () =>
      z.object({
        version: version(),
        retry: z.boolean(),
        force: z.boolean(),
        waitedSeconds: z.number().min(0),
      }),
    result: typed<RestartAnswer>(),
    audited: ['force', 'version'],
  },
  /** Begins or continues an upload. `head` has the file's first piece. */
  'update.begin': {
    params: () => file().extend({ sizeBytes: z.int().min(1), head: base64(), retry: z.boolean() }),
    result: typed<{ version: string; presentBytes: number }>(),
  },
  'update.piece': {
    params: () => file().extend({ offset: z.int().min(0), data: base64() }),
    isRepeated: true,
  },
  /** Lets all machines install the uploaded file. */
  'update.offer': { params: file },
});

declare module '../../admin/methods.ts' {
  interface AdminMethods extends MethodsOf<typeof methods> {}
}
