/** Runs an agent that fetches manifests from real Git and from an archive, as an operator sets it up. */
import t from 'tap';
import { mapOf, openSourceServer } from '../../components/manifests/read/fetch/testing/source-server.ts';
import { trivetAt } from '../../testing/commands.ts';
import { until } from '../../testing/until.ts';
import { makeNodes, type TestNode } from './testing/test-cluster.ts';

t.setTimeout(400_000);

const generated = `apiVersion: v1
kind: Secret
metadata:
  name: tls
  annotations:
    trivet/generate: |
      tls.key: { generate: ecdsa }
      tls.crt: { generate: certificate, privateKey: tls.key, hosts: [db] }
`;

t.test(
  'an agent applies the source in its configuration, and then the source from "trivet config set"',
  async (t) => {
    const { publish, makeKey, makeRepository } = await openSourceServer(t);
    const sources = [
      { name: 'shop', ...publish('shop', { 'a.yaml': mapOf('from-archive'), 'b.yaml': generated }) },
    ];
    const [node] = (await makeNodes(t, {
      size: 1,
      expect: 1,
      api: true,
      more: { manifests: { sources } },
    })) as [TestNode];
    node.start();
    const has = async (name: string) => (await node.get(`/registry/configmaps/default/${name}`)) !== null;
    await until('the archive is applied', () => has('from-archive'));
    await until('the agent has signed the certificate', () => node.get('/registry/secrets/default/tls'));

    const key = makeKey('ada');
    const { url, commit } = makeRepository('shop');
    // This webhook cannot be reached, so all ConfigMaps that match its label selector are refused.
    const webhook = {
      name: 'check.example.net',
      clientConfig: { service: { namespace: 'default', name: 'missing' } },
      objectSelector: { matchLabels: { checked: 'all' } },
      rules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['configmaps'] }],
      sideEffects: 'None',
      admissionReviewVersions: ['v1'],
    };
    const configuration = JSON.stringify({
      apiVersion: 'admissionregistration.k8s.io/v1',
      kind: 'ValidatingWebhookConfiguration',
      metadata: { name: 'check' },
      webhooks: [webhook],
    });
    commit({ 'site/a.yaml': mapOf('from-git'), 'site/webhook.json': configuration }, key);
    const source = `name: shop, git: "${url}", branch: main, folder: site, pollSeconds: 5`;
    await trivetAt(node).output([
      'config',
      'set',
      'manifests.sources',
      `[{ ${source}, signers: ["${key.line}"] }]`,
    ]);
    await until(
      'the branch replaces the archive',
      async () => (await has('from-git')) && !(await has('from-archive')),
      // The old object goes after the trial, which takes a minute.
      180,
    );

    const checked = mapOf('refused').replace('metadata:', 'metadata:\n  labels: { checked: all }');
    commit({ 'site/a.yaml': checked }, key);
    const warning = await until('status explains the refusal', async () =>
      (await node.status()).warnings.find((one) => one.includes('manifests')),
    );
    t.match(warning, /"shop": ConfigMap default\/refused: .*webhook "check\.example\.net"/);
    t.ok(await has('from-git'), 'the old objects stay');
  },
);
