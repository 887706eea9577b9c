import t from 'tap';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { endedAtMilliseconds } from './job-pod.ts';

const time = (second: number): string => `2026-01-01T00:00:0${second}Z`;

function pod(status: object, metadata: object = {}): ApiObject {
  const head = { kind: 'Pod', apiVersion: 'v1' };
  return { ...head, metadata: { creationTimestamp: time(1), ...metadata }, status };
}

t.test('endedAtMilliseconds returns the most exact end time that the pod contains', async (t) => {
  const unready = [{ type: 'Ready', status: 'False', lastTransitionTime: time(3) }];
  const ended = {
    containerStatuses: [{ state: { terminated: { finishedAt: time(4) } } }],
    conditions: unready,
  };
  const deleted = { deletionTimestamp: time(2) };
  t.equal(endedAtMilliseconds(pod(ended, deleted)), Date.parse(time(4)));
  t.equal(endedAtMilliseconds(pod({ conditions: unready }, deleted)), Date.parse(time(3)));
  t.equal(endedAtMilliseconds(pod({ phase: 'Failed' }, deleted)), Date.parse(time(2)));
  t.equal(
    endedAtMilliseconds(pod({ phase: 'Failed' })),
    Date.parse(time(1)),
    'without any end time, the creation time is used, so that the job soon replaces the pod',
  );
});
