/** Tests that a cluster keeps following a Git branch, whether this version or the previous release leads. */
import t from 'tap';
import { releasedCommits } from '../../../image/dev/released-versions.ts';
import { mapOf, openSourceServer } from '../../components/manifests/read/fetch/testing/source-server.ts';
import { until } from '../../testing/until.ts';
import { unpackReleasedProgram } from './testing/released.ts';
import { makeNodes, type TestNode } from './testing/test-cluster.ts';

t.setTimeout(600_000);

const web = (image: string) => `
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 0
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec: { containers: [{ name: web, image: "${image}", envFrom: [{ configMapRef: { name: a } }] }] }
---
apiVersion: v1
kind: ConfigMap
metadata: { name: rules, labels: { trivet/release-rules: "true" } }
data: { rules: "stableSeconds: 3" }
---
${mapOf('a')}`;

t.test('pods get new defaults only with the next release, and keep them', async (t) => {
  const program = unpackReleasedProgram(t, releasedCommits['0.5.0'], t.testdir());
  if (program === null) return;
  const { makeKey, makeRepository, state } = await openSourceServer(t);
  const key = makeKey('ada');
  const { url, commit, git } = makeRepository('shop');
  const first = commit({ 'a.yaml': web('web:1') }, key);
  const [node] = (await makeNodes(t, { size: 1, expect: 1, api: true, programOf: () => program })) as [
    TestNode,
  ];
  node.start();
  const value = [{ name: 'shop', git: url, branch: 'main', signers: [key.line], pollSeconds: 5 }];
  await until('the source is set', () =>
    node.request('settings', { action: 'set', key: 'manifests.sources', value }),
  );
  const read = async () => {
    const { metadata, spec } = JSON.parse((await node.get('/registry/deployments/default/web')) ?? '');
    return JSON.stringify([metadata.uid, metadata.generation, spec]);
  };
  const switchTo = async (next: string | undefined) => {
    await node.stop('SIGTERM');
    node.runBy(next);
    const before = state.requests.length;
    node.start();
    await until('the source was polled three times', () => state.requests.length >= before + 3, 180);
  };
  const plain = await until('the branch is applied', read, 120);
  t.notMatch(plain, 'trivet/checksum');
  await switchTo(undefined);
  t.equal(await read(), plain, 'the update changes no pod');

  const second = commit({ 'a.yaml': web('web:2') }, key);
  await until('the next release has the defaults', async () => /trivet\/checksum/.test(await read()), 120);
  const trial = async () =>
    (await node.get('/registry/configmaps/kube-system/trial.trivet-manifests-shop')) ?? '';
  await until('it passes its trial', async () => new RegExp(`${second}[^}]*passed`).test(await trial()), 180);
  const safe = await read();
  for (const next of [program, undefined]) {
    await switchTo(next);
    t.equal(await read(), safe, `${next ? 'the previous release' : 'this version'} leaves it as it is`);
  }

  git('reset', '--hard', first);
  await until('the old commit is refused', async () =>
    (await node.status()).warnings.some((text) => text.includes('does not descend')),
  );
});
