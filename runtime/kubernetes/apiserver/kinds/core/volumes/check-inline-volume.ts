/**
 * Checks inline volumes, which are defined inside a volume attachment rather than as separate objects.
 * (pkg/apis/core/validation) Pure.
 */
import type { PersistentVolumeSpec } from '../../../../api/schemas/generated/types/api-core-v1.ts';
import type { FieldError } from '../../../../api/status.ts';
import { forbiddenField, required } from '../../field-errors.ts';
import { when } from '../../meta/field-checks.ts';
import { checkSources } from './check-persistent-volume.ts';
import { checkAccessModes } from './claim-spec.ts';

const place = 'in the context of inline volumes';
const noField = `may not be specified ${place}`;

/**
 * Checks that the volume belongs to a CSI driver, and does not set fields that inline volumes cannot have.
 */
export function checkInlineVolume(spec: PersistentVolumeSpec, field: string): readonly FieldError[] {
  const modes = spec.accessModes ?? [];
  const hasCapacity = Object.keys(spec.capacity ?? {}).length > 0;
  const policy = spec.persistentVolumeReclaimPolicy || 'Retain';
  const mode = spec.volumeMode ?? 'Filesystem';
  const { nodeAffinity, ...others } = spec;
  const forbid = (name: string, why: string): FieldError => forbiddenField(`${field}.${name}`, why);
  return [
    ...when(spec.claimRef !== undefined, forbid('claimRef', noField)),
    ...when(hasCapacity, forbid('capacity', noField)),
    ...when(spec.csi === undefined, required(`${field}.csi`, `has to be specified ${place}`)),
    ...when(modes.length === 0, required(`${field}.accessModes`)),
    ...checkAccessModes(modes, `${field}.accessModes`),
    ...when(policy !== 'Retain', forbid('persistentVolumeReclaimPolicy', `may only be Retain ${place}`)),
    ...when(nodeAffinity !== undefined, forbid('nodeAffinity', noField)),
    ...checkSources(others, '', field),
    ...when((spec.storageClassName ?? '') !== '', forbid('storageClassName', noField)),
    ...when(
      mode !== 'Filesystem',
      forbid('volumeMode', `may not specify volumeMode other than Filesystem ${place}`),
    ),
  ];
}
