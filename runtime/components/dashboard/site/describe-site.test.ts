import t from 'tap';
import { problemOf, thisNode } from '../../../base/problems/problem.ts';
import { warnedOf } from '../../../base/problems/sentences.ts';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { allowMasters } from '../../../kubernetes/apiserver/authorization/authorizer.ts';
import { masterUser } from '../../../kubernetes/client/open-context.ts';
import { deployment, pod, restartedPod, service } from '../../problems/testing/shop.ts';
import { Rights } from '../../site-copy/rights.ts';
import { verdictOf } from '../page/verdict.ts';
import { describeSite, withServer } from './describe-site.ts';
import type { NodeReport } from './observer.ts';

const nodes = ['one', 'two'].map((name, index) => ({
  id: name,
  name,
  address: `192.0.2.1${index}:7443`,
  role: 'voter',
  online: true,
}));
const reportOf = (index: number, ...warnings: string[]) =>
  ({
    self: nodes[index],
    nodes,
    leader: 'one',
    reason: null,
    survives: 0,
    warnings,
  }) as unknown as NodeReport;

function siteOf(
  lists: Record<string, object[]>,
  others = [reportOf(1)],
  hasQuorum = true,
  own = reportOf(0),
) {
  const keyed = (list: object[]) => new Map(list.map((one, index) => [String(index), one as ApiObject]));
  const objects = new Map(Object.entries(lists).map(([name, list]) => [name, keyed(list)]));
  const rights = new Rights(masterUser, { objects, authorizer: allowMasters });
  return describeSite(rights, { own, others, hasQuorum }, { now: 0, hasMonitoring: false, backup: 'off' });
}

function named(name: string, kind?: string, owner?: string) {
  const ownerReferences = kind && [{ kind, name: owner, controller: true }];
  return { metadata: { namespace: 'shop', name, ownerReferences, labels: { 'pod-template-hash': 'abc' } } };
}

t.test('describeSite groups pods under their topmost owner', async (t) => {
  const ready = { spec: { nodeName: 'two' }, status: { conditions: [{ type: 'Ready', status: 'True' }] } };
  const { applications } = siteOf({
    deployments: [{ ...named('web'), spec: { replicas: 2 }, status: { readyReplicas: 1 } }],
    cronjobs: [{ ...named('backup'), status: { active: [{}] } }],
    jobs: [named('backup-1', 'CronJob', 'backup')],
    pods: [
      named('a', 'ReplicaSet', 'web-abc'),
      named('b', 'Job', 'backup-1'),
      named('c', 'Database', 'db'),
    ].map((one) => ({ ...one, ...ready })),
  });
  t.same(
    applications.map(({ kind, name, state, nodes }) => `${kind} ${name} ${state.text} ${nodes}`),
    ['Deployment web Degraded two', 'CronJob backup Running two', 'Database db Running two'],
  );
});

t.test('a command goes to the machine that has the problem, or has not reported', async (t) => {
  const { problems } = siteOf({}, [
    { ...reportOf(1), ...warnedOf([problemOf('DiskFull', thisNode, 'It is full.')]) },
  ]);
  t.match(problems, [{ command: 'trivet volumes --server 192.0.2.11' }]);
  t.match(siteOf({}, []).problems, [
    { title: /of two are missing/, command: 'trivet status --server 192.0.2.11' },
  ]);
});

t.test('the page says that all is well only if it knows', async (t) => {
  const [well, alone] = [siteOf({}), siteOf({}, [], false)];
  const lost = siteOf({ persistentvolumeclaims: [{ ...named('data'), status: { phase: 'Lost' } }] });
  const all = [well, alone, lost, { ...well, hasCopy: false }, { ...well, isRestricted: true }];
  t.same(
    all.map((site) => verdictOf(site, false).tone),
    ['good', 'critical', 'warning', 'neutral', 'neutral'],
  );
  t.equal(verdictOf(well, true).title, 'No answer from one');
  t.same(
    alone.machines?.map(({ state }) => state.text),
    ['Online', 'Unknown'],
  );
});

t.test('a command for a local cluster names no inner address', async (t) => {
  const reports = { own: reportOf(0), others: [], hasQuorum: true, isLocal: true };
  t.equal(withServer('trivet logs', reports, 'two'), 'trivet logs --node two');
});

t.test('a site that is well says that an application could stay down', async (t) => {
  const ready = { spec: { nodeName: 'two' }, status: { conditions: [{ type: 'Ready', status: 'True' }] } };
  const pods = [{ ...named('bare'), ...ready }];
  const site = siteOf({ pods });
  t.has(site.singlePoints, { stayDown: 1, workloads: [{ subject: 'Pod shop/bare', node: 'two' }] });
  t.has(verdictOf({ ...site, survives: 1 }, false), {
    tone: 'good',
    text: 'This site would survive the loss of 1\u00a0machine, but 1\u00a0application could stay down.',
  });
  t.equal(siteOf({ pods }, [], false).singlePoints, null, 'without a quorum, it is not known');
});

t.test('describeSite links an application to the pages of its Ingresses', async (t) => {
  const backend = { service: { name: 'web' } };
  const paths = [{ path: '/api(/|$)(.*)', backend }];
  const status = { loadBalancer: { ingress: [{ ip: '192.0.2.200' }] } };
  const { applications } = siteOf({
    pods: [named('a'), { metadata: { namespace: 'shop', name: 'b' } }],
    services: [{ ...named('web'), spec: { selector: named('a').metadata.labels } }],
    ingresses: [
      {
        ...named('one'),
        spec: { rules: ['shop.local', '*.test'].map((host) => ({ host, http: { paths } })) },
        status,
      },
      { ...named('two'), spec: { tls: [{}], defaultBackend: backend }, status },
    ],
  });
  t.strictSame(
    applications.map(({ pages }) => pages),
    [['http://shop.local/api', 'https://192.0.2.200/'], []],
  );
});

const shop = { deployments: [deployment], pods: [pod], services: [service] };

t.test('describeSite gives a published port, but no Ingress that nobody serves', async (t) => {
  const ingresses = [
    {
      ...named('web'),
      spec: { rules: [{ host: 'shop.local' }], defaultBackend: { service: { name: 'web' } } },
    },
  ];
  t.same(siteOf({ ...shop, ingresses }).applications[0]?.pages, ['http://192.0.2.10:8080']);
});

t.test('the headline is not green between two crashes, or with a stopped application', async (t) => {
  t.has(verdictOf(siteOf({ ...shop, pods: [restartedPod()] }), false), { tone: 'critical' });
  const scaled = siteOf({ deployments: [{ ...deployment, spec: { replicas: 0 } }] });
  t.same(verdictOf(scaled, false), {
    tone: 'neutral',
    title: '1\u00a0application is stopped',
    text: 'Apart from web, all is well.',
  });
});

t.test('an application is down as soon as its machine is offline', async (t) => {
  const own = {
    ...reportOf(0),
    nodes: [...nodes, { ...nodes[1], name: 'node-1', online: false }],
  } as unknown as NodeReport;
  const site = siteOf(shop, [], true, own);
  t.match(site.problems[0], { title: 'Deployment shop/web is down, because node-1 is offline.' });
  t.match(verdictOf(site, false).text, /^1 of 1\sapplication is down/);
});

t.test('a page without an answer names the other machines', async (t) => {
  t.match(verdictOf(siteOf({}), true).text, 'get a link from another machine: two at 192.0.2.11.');
});
