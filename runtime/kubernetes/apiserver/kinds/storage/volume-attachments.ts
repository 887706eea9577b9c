/**
 * Volume attachments, which say that a volume must be attached to a node. (pkg/apis/storage,
 * pkg/registry/storage/volumeattachment) Pure.
 */

import { bytesOfEntries } from '../../../api/objects/metadata-rules.ts';
import { dnsSubdomain } from '../../../api/objects/name-rules.ts';
import type { PersistentVolumeSpec } from '../../../api/schemas/generated/types/api-core-v1.ts';
import type {
  VolumeAttachment,
  VolumeAttachmentSource,
  VolumeError,
} from '../../../api/schemas/generated/types/api-storage-v1.ts';
import type { FieldError } from '../../../api/status.ts';
import { checkSources } from '../core/volumes/check-persistent-volume.ts';
import { checkDriverName } from '../core/volumes/check-sources.ts';
import { checkAccessModes } from '../core/volumes/claim-spec.ts';
import { forbiddenField, required, tooLong } from '../field-errors.ts';
import { kindStrategy } from '../kind.ts';
import { checkFilled, checkName, checkOptionalName, checkUnchanged, when } from '../meta/field-checks.ts';
import { keepMetadata } from '../metadata-updates.ts';

const maxMetadataBytes = 256 * 1024;
const maxMessageBytes = 1024;
const exactlyOne = 'must specify exactly one of inlineVolumeSpec and persistentVolumeName';

export const volumeAttachments = kindStrategy<VolumeAttachment>({
  hasStatus: true,
  needsVersion: true,
  resets: { '': ['status'], status: ['metadata', 'spec'] },
  check: ({ spec, status }) => [
    ...checkFilled(spec?.attacher, 'spec.attacher'),
    ...checkSource(spec?.source ?? {}, 'spec.source'),
    ...checkName(dnsSubdomain, spec?.nodeName, 'spec.nodeName'),
    ...checkStatus(status),
  ],
  checkCreate: ({ spec }) => [
    ...checkDriverName(spec?.attacher ?? '', 'spec.attacher'),
    ...checkOptionalName(
      dnsSubdomain,
      spec?.source?.persistentVolumeName,
      'spec.source.persistentVolumeName',
    ),
  ],
  checkUpdate: (next, old) => checkUnchanged(next.spec, old.spec, 'spec'),
  prepareStatusUpdate: keepMetadata,
  checkStatusUpdate: ({ status }) => checkStatus(status),
});

function checkSource(
  { inlineVolumeSpec, persistentVolumeName: name }: VolumeAttachmentSource,
  field: string,
): readonly FieldError[] {
  const hasName = name !== undefined && name !== null;
  if (!inlineVolumeSpec && !hasName) return [required(field, exactlyOne)];
  if (inlineVolumeSpec && hasName) return [forbiddenField(field, exactlyOne)];
  if (inlineVolumeSpec) return checkInlineVolume(inlineVolumeSpec, `${field}.inlineVolumeSpec`);
  return when(
    name === '',
    required(`${field}.persistentVolumeName`, 'must specify non empty persistentVolumeName'),
  );
}

function checkStatus(status: VolumeAttachment['status']): FieldError[] {
  const { attachmentMetadata, attachError, detachError } = status ?? {};
  const size = bytesOfEntries(attachmentMetadata ?? {});
  return [
    ...when(size > maxMetadataBytes, tooLong('status.attachmentMetadata', maxMetadataBytes)),
    ...checkMessage(attachError, 'status.attachError'),
    ...checkMessage(detachError, 'status.detachError'),
  ];
}

function checkMessage(error: VolumeError | undefined, field: string): readonly FieldError[] {
  const isLong = Buffer.byteLength(error?.message ?? '') > maxMessageBytes;
  // Like kube-apiserver, name `maxMetadataBytes` in the message, although the limit is `maxMessageBytes`.
  return when(isLong, tooLong(`${field}.message`, maxMetadataBytes));
}

const place = 'in the context of inline volumes';
const noField = `may not be specified ${place}`;

/**
 * Checks a volume that is defined inside the attachment. It must belong to a CSI driver, and must not set
 * fields that inline volumes cannot have. (pkg/apis/core/validation)
 */
function checkInlineVolume(spec: PersistentVolumeSpec, field: string): readonly FieldError[] {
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
