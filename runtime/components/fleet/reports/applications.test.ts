import t from 'tap';
import { problemOf } from '../../../base/problems/problem.ts';
import { fakeClock } from '../../../testing/fake-clock.ts';
import type { Workloads } from '../../problems/application-problems.ts';
import { Delays } from '../../problems/delays.ts';
import { listImages, reportedProblems } from './applications.ts';

const metadata = { namespace: 'shop', name: 'till' };
const spec = (image: string) => ({ containers: [{ name: 'main', image }] });
const workloads: Workloads = {
  deployments: [{ metadata, spec: { selector: {}, template: { spec: spec('till:2') } } }],
  pods: [
    {
      metadata: {
        ...metadata,
        ownerReferences: [{ apiVersion: '', uid: '', kind: 'Deployment', name: 'till', controller: true }],
      },
      spec: spec('till:1'),
      status: { conditions: [{ type: 'Ready', status: 'True' }] },
    },
  ],
  statefulSets: [],
  daemonSets: [],
  cronJobs: [],
};

t.test('listImages names the wanted and the running images', async (t) => {
  t.same(listImages(workloads), [{ name: 'Deployment shop/till', images: ['till:2'], running: ['till:1'] }]);
});

t.test('a workload is a note until its delay has passed, here or in the list of the site', async (t) => {
  const clock = fakeClock();
  const watched = { workloads, delays: new Delays(clock) };
  const facts = { code: 'ApplicationDown', subject: 'Deployment shop/till', isHealth: true } as const;
  const listed = problemOf(facts.code, facts.subject, { title: 'Down.', since: 5 });
  t.has(reportedProblems([listed], watched), [{ ...facts, severity: 'critical', since: 5 }]);
  for (let seconds = 0; seconds < 120; seconds += 30) {
    t.has(reportedProblems([], watched), [{ ...facts, severity: 'info' }]);
    await clock.advance(30_000);
  }
  t.has(reportedProblems([], watched), [{ ...facts, severity: 'critical' }]);
});
