/**
 * Events of `v1`. An event with an `eventTime` follows the rules of `events.k8s.io`, which require more
 * fields. (pkg/apis/core/validation/events.go) Pure.
 */

import { dnsSubdomain, labelKey, pathSegment } from '../../../api/objects/name-rules.ts';
import type { ApiObject } from '../../../api/objects/object-bytes.ts';
import { isSet } from '../../../api/objects/read-path.ts';
import type { Event } from '../../../api/schemas/generated/types/api-core-v1.ts';
import type { FieldError } from '../../../api/status.ts';
import { invalidValue } from '../field-errors.ts';
import { kindStrategy } from '../kind.ts';
import { checkFilled, checkName, when } from '../meta/field-checks.ts';

/** Events are deleted after this time, as by default in kube-apiserver (`--event-ttl`). */
export const eventSeconds = 3600;

export const events = kindStrategy<ApiObject>({
  livesSeconds: eventSeconds,
  name: pathSegment,
  createsOnUpdate: true,
  check: (object) => checkEvent(object, 'reportingComponent'),
});

/**
 * The checks for events of all versions.
 * @param controllerField the field that names the reporting controller in the event's version
 */
export function checkEvent(
  object: ApiObject,
  controllerField: 'reportingComponent' | 'reportingController',
): readonly FieldError[] {
  const event = object as unknown as Event;
  const namespace = event.metadata?.namespace ?? '';
  return [
    ...(isSet(event.eventTime)
      ? checkTimed(event, namespace, controllerField)
      : checkUntimed(event, namespace)),
    ...checkName(dnsSubdomain, namespace, 'namespace'),
  ];
}

function checkUntimed({ involvedObject }: Event, namespace: string): readonly FieldError[] {
  const about = involvedObject?.namespace ?? '';
  const fits = about === namespace || (about === '' && namespace === 'default');
  return when(!fits, invalidValue('involvedObject.namespace', about, 'does not match event.namespace'));
}

function checkTimed(event: Event, namespace: string, controllerField: string): readonly FieldError[] {
  const { involvedObject, reportingComponent = '', reportingInstance, action, reason, message } = event;
  const about = involvedObject?.namespace ?? '';
  return [
    // Events about objects without a namespace must be in one of these two namespaces.
    ...when(
      about === '' && namespace !== 'default' && namespace !== 'kube-system',
      invalidValue('involvedObject.namespace', about, 'does not match event.namespace'),
    ),
    ...checkFilled(reportingComponent, controllerField),
    ...checkName(labelKey, reportingComponent, controllerField),
    ...checkFilled(reportingInstance, 'reportingInstance'),
    ...checkLength(reportingInstance, 'reportingInstance', 128),
    ...checkFilled(action, 'action'),
    ...checkLength(action, 'action', 128),
    ...checkFilled(reason, 'reason'),
    ...checkLength(reason, 'reason', 128),
    ...checkLength(message, 'message', 1024),
  ];
}

function checkLength(text: string | undefined, field: string, most: number): readonly FieldError[] {
  const isLonger = Buffer.byteLength(text ?? '') > most;
  return when(isLonger, invalidValue(field, '', `can have at most ${most} characters`));
}
