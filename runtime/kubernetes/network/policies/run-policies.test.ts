/** Tests what the node follows, records and writes, with a real API and a helper that only takes notes. */
import t, { type Test } from 'tap';
import { realClock } from '../../../base/clock.ts';
import { createLog } from '../../../base/logging/log.ts';
import { until } from '../../../testing/until.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { openInformers } from '../../client/machinery/informers.ts';
import { resources } from '../../client/object-ref.ts';
import { openCluster } from '../../controllers/testing/open-cluster.ts';
import { furtherResources } from '../../node/local-copy/further-resources.ts';
import { LocalCopy } from '../../node/local-copy/local-copy.ts';
import { object } from '../testing/lab.ts';
import { networkPolicies } from './observe-policies.ts';
import { linkOf, remotePeers, trimPod } from './peers.ts';
import { deletion } from './ruleset.ts';
import { Policies } from './run-policies.ts';

const sandboxOf = (app: string, address: string) => ({
  id: app,
  addresses: [address],
  pod: { metadata: { uid: app, namespace: 'default', labels: { app } } },
});
const [db, free] = [sandboxOf('db', '10.42.1.2'), sandboxOf('free', '10.42.1.3')];
const app = (app: string) => ({ podSelector: { matchLabels: { app } } });
const policy = object('NetworkPolicy', 'db', {
  apiVersion: 'networking.k8s.io/v1',
  spec: { ...app('db'), ingress: [{ from: [app('web')] }] },
});

/** @param saved if given, the node has no quorum */
function startNode(t: Test, client: ApiClient, saved?: LocalCopy['records']) {
  const ending = new AbortController();
  t.teardown(() => ending.abort());
  const quorum = { isLost: saved !== undefined };
  const context = { clock: realClock, log: createLog(() => {}), signal: ending.signal, quorum };
  const copy = new LocalCopy(saved);
  if (quorum.isLost) copy.use();
  const state = { asked: [] as string[], listed: new Set<string>(), isBroken: false };
  const list: ApiClient['list'] = (of, options) => {
    state.listed.add(of.resource);
    return quorum.isLost ? new Promise(() => {}) : client.list(of, options);
  };
  const note = async (text: string): Promise<void> => {
    if (state.isBroken) throw new Error('nft is missing');
    state.asked.push(text);
  };
  const informers = openInformers({ ...context, client, random: Math.random });
  const policies = new Policies({
    ...context,
    ...furtherResources({ ...context, copy, client: { ...client, list } }),
    nodeName: 'node-1',
    serviceRanges: ['10.96.0.0/12'],
    ingressSources: ['10.42.1.0'],
    api: client,
    informers,
    pods: informers.of(resources.pods, { fieldSelector: 'spec.nodeName=node-1' }),
    listSandboxes: async () => [db, free],
    ask: (request) => note(Object.values(request).join(' ')).then(() => ({})),
    tables: { keep: () => note },
  });
  return { policies, copy, state };
}

async function addRemotePod(client: ApiClient, app: string, ip: string): Promise<void> {
  const metadata = { name: app, namespace: 'default', labels: { app } };
  const spec = { nodeName: 'node-2', containers: [{ name: 'main', image: 'none' }] };
  const pod = await client.create(resources.pods, object('Pod', app, { metadata, spec }));
  await client.update(
    resources.pods,
    { ...pod, status: { ...pod.status, podIP: ip, podIPs: [{ ip }] } },
    'status',
  );
}

t.test('Policies follows, records and writes only what the policies need', async (t) => {
  const { client } = await openCluster(t);
  await client.create(resources.namespaces, object('Namespace', 'default', {})).catch(() => {});
  await client.create(resources.serviceAccounts, object('ServiceAccount', 'default', {})).catch(() => {});
  const { policies, copy, state } = startNode(t, client);
  await policies.admit(db);
  await until('old rules are removed', () => state.asked.length > 0);
  t.strictSame([state.asked.splice(0), [...state.listed]], [[deletion], ['networkpolicies']]);

  state.isBroken = true;
  await client.create(networkPolicies, policy);
  await t.rejects(policies.admit(db), /nft is missing/, 'a selected pod waits for its rules');
  await t.resolves(policies.admit(free), 'other pods start');
  t.match(policies.warnings().join(), /cannot update .*nft is missing/);
  state.isBroken = false;
  await policies.admit(db);
  t.match(state.asked.splice(0), [`"${linkOf('db')}" : goto`, 'forgetAddress 10.42.1.2']);
  t.strictSame(policies.warnings(), []);

  await addRemotePod(client, 'job', '10.42.2.3');
  await addRemotePod(client, 'web', '10.42.2.2');
  await until('the peer is added', () => state.asked.length > 0);
  t.match(state.asked.join(), /^add element .* \{ 10\.42\.2\.2 \}\n$/);
  const recorded = () => [...copy.records.keys()].filter((key) => key.includes('pods'));
  t.strictSame(recorded(), ['+policy-pods/default/web']);

  const withoutCopy = startNode(t, client, new Map());
  const withCopy = startNode(t, client, copy.records);
  await withCopy.policies.admit(db);
  t.match(withCopy.state.asked[0], '{ 10.42.2.2 }', 'the first write without a quorum is complete');
  t.strictSame(withoutCopy.state.asked, [], 'a node that knows no policies keeps its rules');

  await client.remove({ ...networkPolicies, namespace: 'default', name: 'db' });
  await until('the table is deleted', () => state.asked.at(-1) === deletion);
  t.strictSame([...recorded(), ...policies.warnings()], []);
});

t.test('remotePeers leaves out ended pods, hostNetwork and disputed addresses', async (t) => {
  const pod = (ip: string, phase = 'Running', hostNetwork = false) =>
    trimPod({ spec: { containers: [], hostNetwork }, status: { phase, podIPs: [{ ip }] } });
  const pods = [pod('::1'), pod('::1', 'Failed'), pod('::2', 'Running', true), pod('::3'), pod('::3')];
  t.strictSame(
    remotePeers(pods, 'node-1').flatMap(({ addresses }) => addresses),
    ['::1'],
  );
});
