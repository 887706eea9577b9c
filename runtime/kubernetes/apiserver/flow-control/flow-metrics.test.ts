import t from 'tap';
import { measureFlows } from '../metrics/flow-metrics.ts';
import { openFlowControl } from './flow-control.ts';

t.test('measureFlows counts the waiting, the running and the refused requests', async (t) => {
  const { meter, metrics } = measureFlows();
  const control = openFlowControl({
    totalSeats: 1,
    maxWaitMilliseconds: 1,
    nowMilliseconds: () => 0,
    meter,
    // Every wait times out at once.
    after: (_, run) => {
      setImmediate(run);
      return () => {};
    },
  });
  const someone = { name: 'me', uid: '', groups: ['system:authenticated'], extra: {} };
  const info = { kind: 'nonResource', verb: 'get', path: '/version' } as const;
  const { signal } = new AbortController();
  const admitted: Awaited<ReturnType<typeof control.enter>>[] = [];
  for (let tries = 0; tries < 100; tries += 1) {
    const ticket = await control.enter(someone, info, 1, signal);
    if (!ticket.isAdmitted) break;
    admitted.push(ticket);
  }
  const count = admitted.length;
  t.ok(count > 0 && count < 100);
  const read = async (name: string) =>
    (await metrics.find((one) => one.name === `apiserver_flowcontrol_${name}`)?.read())?.filter(
      ({ value }) => value !== 0,
    );
  const flow = { flow_schema: 'global-default', priority_level: 'global-default' };
  const limits = await read('nominal_limit_seats');
  t.equal(limits?.find(({ labels }) => labels.priority_level === 'global-default')?.value, 1);
  t.same(await read('current_executing_requests'), [{ labels: flow, value: count }]);
  t.same(await read('rejected_requests_total'), [{ labels: { ...flow, reason: 'time-out' }, value: 1 }]);
  for (const { release } of [...admitted, ...admitted]) release();
  t.same(await read('current_executing_requests'), []);
  t.same(await read('current_inqueue_requests'), []);
  t.same(await read('dispatched_requests_total'), [{ labels: flow, value: count }]);
});
