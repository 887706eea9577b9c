import t from 'tap';
import { fakeClock } from '../../../testing/fake-clock.ts';
import type { Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import type {
  EndpointConditions,
  EndpointSlice,
} from '../../api/schemas/generated/types/api-discovery-v1.ts';
import { Drains } from './drains.ts';

const pod: Pod = { metadata: { namespace: 'shop', uid: 'u' } };

/** Opens `Drains` with a Service whose only endpoint is the pod. Null: no Service selects the pod. */
function openDrains(first: EndpointConditions | null) {
  const clock = fakeClock();
  const state = { conditions: first };
  const slicesIn = (namespace: string): readonly EndpointSlice[] =>
    state.conditions === null || namespace !== 'shop'
      ? []
      : [
          {
            addressType: 'IPv4',
            endpoints: [{ addresses: ['10.42.0.2'], targetRef: { uid: 'u' }, conditions: state.conditions }],
          },
        ];
  const drains = new Drains({ slicesIn, clock, signal: new AbortController().signal });
  const wait = async (limitSeconds: number): Promise<number> => {
    await drains.wait(pod, limitSeconds * 1000);
    return clock.now() / 1000;
  };
  return { clock, state, wait };
}

t.test('Drains does not wait for a pod that no Service selects', async (t) => {
  const { wait } = openDrains(null);
  t.equal(await wait(15), 0);
});

t.test('Drains waits three more seconds after the endpoint of a pod is no longer ready', async (t) => {
  const { clock, state, wait } = openDrains({ ready: true });
  const waited = wait(15);
  await clock.advance(2_000);
  state.conditions = { ready: false, serving: true, terminating: true };
  await clock.advance(20_000);
  t.equal(await waited, 5.1);
  t.equal(await wait(15), 22, 'the next container of the pod does not wait again');
});

t.test('if the endpoint stays ready, Drains waits only until the limit', async (t) => {
  const { clock, wait } = openDrains({ ready: true });
  const waited = wait(4);
  await clock.advance(20_000);
  t.equal(await waited, 4);
});
