/**
 * Sends a controller's writes, and remembers each write until the informers show it. A plan made from
 * informers that lag behind would repeat the write, and might create the same pods twice.
 */

import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { isDeleted } from '../../api/objects/object-state.ts';
import { ApiError } from '../../api/status.ts';
import type { ApiClient } from '../api-client.ts';
import type { ControllerContext } from '../controller-context.ts';
import { sendWrite, type Write } from '../writes.ts';
import { runController, type Writer } from './controller.ts';

export interface OwnWritesOptions extends Pick<ControllerContext, 'informers' | 'clock'> {
  readonly client: ApiClient;
}

interface Awaited {
  readonly isShown: () => boolean;
  readonly sinceMilliseconds: number;
}

/**
 * After this time, a key no longer waits for a write. Informers show a write within seconds, except after a
 * backup was restored: then the resource versions are lower than before.
 */
const maxMilliseconds = 300_000;
/** A failed write may still take effect. If it does, the informers show it within this time. */
const uncertainMilliseconds = 2_000;

/** Like `runWriter`, but a key waits until the informers show the writes of its last plan. */
export function runTrackedWriter<Observed>(
  context: ControllerContext,
  client: ApiClient,
  writer: Writer<Observed>,
): void {
  const { send, areShown } = openOwnWrites({ ...context, client });
  runController({ ...writer, isCurrent: areShown, act: (write, key) => send(key, write) }, context);
}

export function openOwnWrites({ client, informers, clock }: OwnWritesOptions) {
  const awaited = new Map<string, readonly Awaited[]>();
  const add = (key: string, isShown: () => boolean): void => {
    awaited.set(key, [...(awaited.get(key) ?? []), { isShown, sinceMilliseconds: clock.now() }]);
  };
  return {
    /**
     * Sends a write for a key of the controller's work queue. For a patch or a deletion, a missing object is
     * not an error.
     * @returns the server's answer; null after a deletion, and for a missing object
     * @throws ApiError
     */
    send: async (key: string, write: Write): Promise<ApiObject | null> => {
      if (write.kind === 'remove') {
        const { ref, options = {} } = write;
        const informer = informers.of(ref);
        await sendWrite(client, write);
        add(key, () => isRemoved(informer.lister.get(ref.namespace, ref.name), options.uid));
        return null;
      }
      const written = await sendWrite(client, write).catch((error: unknown) => {
        const dueMilliseconds = clock.now() + uncertainMilliseconds;
        if (isUncertain(error)) add(key, () => clock.now() >= dueMilliseconds);
        throw error;
      });
      if (written === null) return null;
      const informer = informers.of(write.kind === 'patch' ? write.ref : write.of);
      const { resourceVersion = '' } = written.metadata;
      add(key, () => informer.hasReached(resourceVersion));
      return written;
    },
    /** Whether the informers show all writes for this key. Pass it to `runController` as `isCurrent`. */
    areShown: (key: string): boolean => {
      const nowMilliseconds = clock.now();
      const left = (awaited.get(key) ?? []).filter(
        ({ isShown, sinceMilliseconds }) =>
          nowMilliseconds - sinceMilliseconds < maxMilliseconds && !isShown(),
      );
      if (left.length === 0) awaited.delete(key);
      else awaited.set(key, left);
      return left.length === 0;
    },
  };
}

/** Whether the informer shows that the object is deleted, or is being deleted. */
function isRemoved(object: ApiObject | null, uid: string | undefined): boolean {
  const isAnother = uid !== undefined && object?.metadata.uid !== uid;
  return object === null || isAnother || isDeleted(object);
}

/** True if the write may or may not have taken effect, for example because the datastore has no quorum. */
function isUncertain(error: unknown): boolean {
  return error instanceof ApiError && error.code >= 500;
}
