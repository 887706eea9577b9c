import t from 'tap';
import { createLog } from '../../base/logging/log.ts';
import { fakeClock } from '../../testing/fake-clock.ts';
import { type ListOptions, SiteList } from './keep-list.ts';
import { statusOf } from './testing/statuses.ts';

function openSite() {
  const clock = fakeClock();
  const writes: unknown[] = [];
  const client = {
    find: async () => writes.at(-1) ?? null,
    patch: async (_ref: unknown, { body }: { body: unknown }) => writes.push(body),
  } as unknown as ListOptions['client'];
  /** Runs one term of a keeper. Returns its last list. */
  const lead = async (seconds: number, readyReplicas: number, wallNow = 1e12) => {
    const deployments = [{ metadata: { namespace: 'a', name: 'b' }, status: { readyReplicas } }];
    const list: SiteList = new SiteList({
      client,
      clock: { ...clock, wallNow: () => wallNow },
      nodeName: () => 'node-1',
      componentProblems: async () => [],
      status: async () => statusOf('node-1', list.problems ?? []),
      workloads: () => ({ deployments, statefulSets: [], daemonSets: [], cronJobs: [], pods: [] }),
    });
    const term = new AbortController();
    void list.run({ signal: term.signal, log: createLog(() => {}) });
    await clock.advance(seconds * 1000);
    term.abort();
    return list.problems;
  };
  return { lead, writes };
}

t.test('a healthy site and a quick start write nothing', async (t) => {
  const { lead, writes } = openSite();
  t.same([await lead(25, 0), await lead(900, 1), writes], [[], [], []]);
});

t.test('a delay continues across terms with wrong clocks, and then the writes end', async (t) => {
  const { lead, writes } = openSite();
  t.same(await lead(70, 0), []);
  t.same(await lead(40, 0, 9e12), []);
  t.has(await lead(40, 0), [{ code: 'ApplicationDown', since: 1e12 }]);
  t.equal(writes.length, 4);
  t.has(await lead(5, 0), [{ code: 'ApplicationDown' }], 'a new keeper shows it at once');
  await lead(900, 0);
  t.equal(writes.length, 4);
  t.same(await lead(90, 1), []);
  t.has(writes.at(-1), { data: { keeper: '', sightings: '' } });
});
