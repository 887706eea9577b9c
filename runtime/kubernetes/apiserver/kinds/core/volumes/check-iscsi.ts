/** Checks iSCSI volumes. (pkg/apis/core/validation) Pure. */
import type {
  ISCSIPersistentVolumeSource,
  ISCSIVolumeSource,
} from '../../../../api/schemas/generated/types/api-core-v1.ts';
import type { FieldError } from '../../../../api/status.ts';
import { invalidValue, required } from '../../field-errors.ts';
import { checkFilled, checkRange, when } from '../../meta/field-checks.ts';

const patterns: Readonly<Record<string, RegExp>> = {
  iqn: /iqn\.\d{4}-\d{2}\.([a-zA-Z0-9\-.]+)(:[^,;*&$|\s]+)$/,
  eui: /^eui.[a-zA-Z0-9]{16}$/,
  naa: /^naa.[a-zA-Z0-9]{32}$/,
};
/**
 * A name longer than this is refused before `patterns` are tried, because matching could take quadratic time.
 * All valid names are shorter: RFC 3720 allows only 223 bytes.
 */
const maxNameLength = 1024;

/** @param prefixMessage the message for a name that does not begin with `iqn`, `eui` or `naa` */
export function checkIscsi(
  source: ISCSIVolumeSource | ISCSIPersistentVolumeSource,
  field: string,
  prefixMessage = 'must be valid format starting with iqn, eui, or naa',
): readonly FieldError[] {
  const { targetPortal, iqn, lun, initiatorName } = source;
  const needsSecret = source.chapAuthDiscovery === true || source.chapAuthSession === true;
  return [
    ...checkFilled(targetPortal, `${field}.targetPortal`),
    ...(iqn === '' ? [required(`${field}.iqn`)] : checkTarget(iqn, `${field}.iqn`, prefixMessage)),
    ...checkRange(lun, `${field}.lun`, 0, 255),
    ...when(needsSecret && source.secretRef === undefined, required(`${field}.secretRef`)),
    ...(initiatorName === undefined
      ? []
      : checkTarget(initiatorName, `${field}.initiatorname`, prefixMessage)),
  ];
}

/**
 * If the source has an `initiatorName`, limits the total length of the volume's name and the portal. The node
 * combines both into the name of a new iSCSI interface.
 * @param name the name of the volume
 */
export function checkInitiatorLength(
  source: ISCSIVolumeSource | ISCSIPersistentVolumeSource,
  name: string,
  field: string,
  value: string,
): readonly FieldError[] {
  const why =
    'Total length of <volume name>:<iscsi.targetPortal> must be under 64 characters if iscsi.initiatorName is specified.';
  const isTooLong = source.initiatorName !== undefined && `${name}:${source.targetPortal}`.length > 64;
  return when(isTooLong, invalidValue(field, value, why));
}

function checkTarget(name: string, field: string, prefixMessage: string): readonly FieldError[] {
  const pattern = patterns[name.slice(0, 3)];
  if (pattern === undefined) return [invalidValue(field, name, prefixMessage)];
  const isValid = name.length <= maxNameLength && pattern.test(name);
  return when(!isValid, invalidValue(field, name, 'must be valid format'));
}
