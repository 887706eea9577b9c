/**
 * Writes the events that `kubectl describe` shows for an object. A repeated event increases the count of the
 * existing one. Events only inform people, so a failed write is logged and usually not repeated.
 * (k8s.io/client-go/tools/record)
 */
import { type Clock, pause, timeOf } from '../../../base/clock.ts';
import { randomBytes } from '../../../base/host/random.ts';
import type { Log } from '../../../base/logging/log.ts';
import type { ApiObject, ObjectMetadata } from '../../api/objects/object-bytes.ts';
import type { Event } from '../../api/schemas/generated/types/api-core-v1.ts';
import { ApiError } from '../../api/status.ts';
import { nullIfMissing } from '../answers.ts';
import type { ApiClient } from '../api-client.ts';
import { refIn, resources } from '../object-ref.ts';

export interface EventText {
  readonly type: 'Normal' | 'Warning';
  /** One word, such as `FailedCreate`. */
  readonly reason: string;
  readonly message: string;
  /** The part of the object that the event is about, such as `spec.containers{web}`. Default: all of it. */
  readonly fieldPath?: string;
  /** Whether the write is repeated while the API is unavailable. Needs the option `signal`. */
  readonly outlastsOutage?: boolean;
}

/** Resolves when the event is written, or could not be written. Never rejects. */
export type RecordEvent = (about: ApiObject, event: EventText) => Promise<void>;

export interface EventsOptions {
  readonly client: ApiClient;
  /** The controller's name, which `kubectl describe` shows in the column "From". */
  readonly component: string;
  /** The node on which the program runs. Default: none, for a program that works for the whole cluster. */
  readonly nodeName?: string;
  readonly clock: Clock;
  readonly log: Log;
  readonly signal?: AbortSignal;
}

/**
 * How many events about one object can be written without a pause. After that, one more event is allowed
 * every `refillMilliseconds`.
 */
const burst = 25;
const refillMilliseconds = 300_000;
/**
 * At most this many events and this many objects are remembered. Above this limit, the oldest are forgotten.
 */
const maxRemembered = 4_096;
/** Names have at most 253 characters. The dot and the random part take 17. */
const maxNameLength = 236;
const retryMilliseconds = 5_000;

export function eventRecorder(options: EventsOptions): RecordEvent {
  const { client, clock, log, signal } = options;
  const written = new Map<string, { readonly name: string; count: number }>();
  /** For the UID of each object: the time from which a full `burst` of events is allowed again. */
  const fullAtMilliseconds = new Map<string, number>();
  const isAllowed = (uid: string): boolean => {
    const nowMilliseconds = clock.now();
    const next = Math.max(fullAtMilliseconds.get(uid) ?? 0, nowMilliseconds) + refillMilliseconds;
    if (next - nowMilliseconds > burst * refillMilliseconds) return false;
    remember(fullAtMilliseconds, uid, next);
    return true;
  };
  const write = async (about: ApiObject, { outlastsOutage, ...event }: EventText): Promise<void> => {
    const { name = '', namespace = 'default', uid = '' } = about.metadata;
    if (!isAllowed(uid)) return;
    const key = [uid, event.fieldPath, event.type, event.reason, event.message].join('\0');
    const now = timeOf(clock.wallNow());
    const before = written.get(key);
    if (before !== undefined && (await repeat(client, { namespace, name: before.name }, before, now))) return;
    const start = name.slice(0, maxNameLength).replace(/[-.]+$/, '');
    const eventName = `${start}.${randomBytes(8).toString('hex')}`;
    remember(written, key, { name: eventName, count: 1 });
    const object = eventObject(about, event, options, { now, name: eventName });
    do {
      try {
        return void (await client.create(resources.events, object as unknown as ApiObject));
      } catch (error) {
        const isOutage = error instanceof ApiError && error.code >= 500;
        if (!isOutage || !outlastsOutage || signal === undefined) throw error;
        await pause(clock, retryMilliseconds, signal);
      }
    } while (!signal.aborted);
  };
  return (about, event) =>
    write(about, event).catch((error: unknown) =>
      log.debug({ error: String(error) }, 'an event was not written'),
    );
}

/** @returns false if the event no longer exists: the server deletes events after an hour */
async function repeat(
  client: ApiClient,
  metadata: ObjectMetadata,
  event: { count: number },
  now: string,
): Promise<boolean> {
  event.count += 1;
  const body = { count: event.count, lastTimestamp: now };
  const patched = client.patch(refIn(resources.events, metadata), { kind: 'merge', body });
  return (await patched.catch(nullIfMissing)) !== null;
}

function remember<Value>(map: Map<string, Value>, key: string, value: Value): void {
  map.delete(key);
  map.set(key, value);
  if (map.size > maxRemembered) map.delete(map.keys().next().value as string);
}

function eventObject(
  { kind, apiVersion, metadata }: ApiObject,
  { fieldPath, ...event }: EventText,
  { component, nodeName = '' }: EventsOptions,
  { now, name }: { readonly now: string; readonly name: string },
): Event {
  const { namespace, uid, resourceVersion } = metadata;
  return {
    kind: 'Event',
    apiVersion: 'v1',
    metadata: { name, namespace: namespace ?? 'default' },
    involvedObject: { kind, apiVersion, name: metadata.name, namespace, uid, resourceVersion, fieldPath },
    ...event,
    count: 1,
    firstTimestamp: now,
    lastTimestamp: now,
    source: nodeName === '' ? { component } : { component, host: nodeName },
    reportingComponent: component,
    reportingInstance: nodeName,
  };
}
