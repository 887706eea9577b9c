/**
 * Events of `events.k8s.io`. They require more fields than events of the core group. Besides the metadata, an
 * update can change only `series`. (pkg/apis/core/validation/events.go) Pure.
 */
import type { ApiObject } from '../../../api/objects/object-bytes.ts';
import type { Event } from '../../../api/schemas/generated/types/api-core-v1.ts';
import type { FieldError } from '../../../api/status.ts';
import { checkEvent, eventSeconds } from '../core/events.ts';
import { invalidValue, required } from '../field-errors.ts';
import { kindStrategy } from '../kind.ts';
import { checkUnchanged, isSame, when } from '../meta/field-checks.ts';
import { eventToCore } from './convert.ts';

const fixed = [
  'involvedObject',
  'reason',
  'message',
  'source',
  'firstTimestamp',
  'lastTimestamp',
  'count',
  'type',
  'eventTime',
  'action',
  'related',
] as const;

/**
 * The errors name the fields of the core group, because kube-apiserver converts events to that form before
 * it checks them. Only `reportingController` keeps its name.
 */
export const events = kindStrategy<ApiObject>({
  livesSeconds: eventSeconds,
  createsOnUpdate: true,
  check: (event) => checkEvent(asCore(event) as unknown as ApiObject, 'reportingController'),
  checkCreate: (event) => checkNew(asCore(event)),
  checkUpdate: (next, old) => checkChange(asCore(next), asCore(old)),
});

function asCore(event: ApiObject): Event {
  return (event.apiVersion === 'v1' ? event : eventToCore(event)) as unknown as Event;
}

function checkNew(event: Event): FieldError[] {
  const { eventTime, type = '', firstTimestamp, lastTimestamp, count = 0, source } = event;
  const unset = (isWrong: boolean, field: string): readonly FieldError[] =>
    when(isWrong, invalidValue(field, '', 'needs to be unset'));
  return [
    ...checkSeries(event),
    ...when(!eventTime, required('eventTime')),
    ...when(type !== 'Normal' && type !== 'Warning', invalidValue('type', '', `has invalid value: ${type}`)),
    ...unset(Boolean(firstTimestamp), 'firstTimestamp'),
    ...unset(Boolean(lastTimestamp), 'lastTimestamp'),
    ...unset((count ?? 0) !== 0, 'count'),
    ...unset(Boolean(source?.component || source?.host), 'source'),
  ];
}

function checkSeries({ series }: Event): FieldError[] {
  if (!series) return [];
  return [
    ...when((series.count ?? 0) < 2, invalidValue('series.count', '', 'should be at least 2')),
    ...when(!series.lastObservedTime, required('series.lastObservedTime')),
  ];
}

function checkChange(next: Event, old: Event): FieldError[] {
  return [
    ...(isSame(next.series, old.series) ? [] : checkSeries(next)),
    ...fixed.flatMap((name) => checkUnchanged(next[name], old[name], name)),
    ...checkUnchanged(next.reportingComponent, old.reportingComponent, 'reportingController'),
    ...checkUnchanged(next.reportingInstance, old.reportingInstance, 'reportingInstance'),
  ];
}
