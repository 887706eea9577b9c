/** Replaces the nodes in tests: makes new pods ready, and completes the deletion of pods. */
import type { Test } from 'tap';
import { pause, timeOf } from '../../../base/clock.ts';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { isSet } from '../../api/objects/read-path.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { isReady } from '../../client/machinery/pod-state.ts';
import { refIn, resources } from '../../client/object-ref.ts';
import { clock } from './virtual-time.ts';

export interface FakeNodesOptions {
  /** Whether the pod becomes ready. Default: every pod does. */
  readonly works?: (pod: ApiObject) => boolean;
  /** Called with all pods each time they are listed. */
  readonly onPods?: (pods: readonly ApiObject[]) => void;
}

const everyMilliseconds = 100;

export function runFakeNodes(
  t: Test,
  client: ApiClient,
  { works = () => true, onPods = () => {} }: FakeNodesOptions = {},
): void {
  const stop = new AbortController();
  let count = 0;
  const look = async (): Promise<void> => {
    const { items } = await client.list({ ...resources.pods, namespace: '' });
    onPods(items);
    for (const pod of items) {
      const ref = refIn(resources.pods, pod.metadata);
      if (isSet(pod.metadata, 'deletionTimestamp'))
        await client.remove(ref, { graceSeconds: 0 }).catch(() => {});
      else if (!isReady(pod) && works(pod)) {
        count += 1;
        await markReady(client, pod, `10.42.0.${count}`).catch(() => {});
      }
    }
  };
  const run = async (): Promise<void> => {
    while (!stop.signal.aborted) {
      await look().catch(() => {});
      await pause(clock, everyMilliseconds, stop.signal);
    }
  };
  const done = run();
  t.teardown(() => {
    stop.abort();
    return done;
  });
}

export async function markReady(client: ApiClient, { metadata }: ApiObject, podIP: string): Promise<void> {
  const ref = { ...refIn(resources.pods, metadata), subresource: 'status' };
  const ready = { type: 'Ready', status: 'True', lastTransitionTime: timeOf(clock.wallNow()) };
  const status = { phase: 'Running', podIP, podIPs: [{ ip: podIP }], conditions: [ready] };
  await client.patch(ref, { kind: 'strategic', body: { status } });
}
