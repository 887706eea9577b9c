/**
 * Volume attachments, which say that a volume must be attached to a node. (pkg/apis/storage,
 * pkg/registry/storage/volumeattachment) Pure.
 */
import { dnsSubdomain } from '../../../api/objects/name-rules.ts';
import type {
  VolumeAttachment,
  VolumeAttachmentSource,
  VolumeError,
} from '../../../api/schemas/generated/types/api-storage-v1.ts';
import type { FieldError } from '../../../api/status.ts';
import { checkInlineVolume } from '../core/volumes/check-inline-volume.ts';
import { forbiddenField, required, tooLong } from '../field-errors.ts';
import { kindStrategy } from '../kind.ts';
import { checkFilled, checkName, checkOptionalName, checkUnchanged, when } from '../meta/field-checks.ts';
import { keepMetadata } from '../status-metadata.ts';
import { checkDriverName } from './driver-name.ts';

const maxMetadataBytes = 256 * 1024;
const maxMessageBytes = 1024;
const exactlyOne = 'must specify exactly one of inlineVolumeSpec and persistentVolumeName';

export const volumeAttachments = kindStrategy<VolumeAttachment>({
  name: dnsSubdomain,
  countsGenerations: false,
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
  const size = Object.entries(attachmentMetadata ?? {}).reduce(
    (sum, pair) => sum + Buffer.byteLength(pair[0]) + Buffer.byteLength(pair[1]),
    0,
  );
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
