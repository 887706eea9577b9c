/** Tries with kubectl what a limited role reaches on a running agent, and what outlasts its issuer. */

import { writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { kubectlCommand } from '../../testing/commands.ts';
import { until } from '../../testing/until.ts';
import { makePerson, trivet } from './testing/person.ts';
import { makeNodes, type TestNode } from './testing/test-cluster.ts';

t.setTimeout(600_000);

const directory = t.testdir({});
const [ada, bob, eve] = [makePerson(t, 'ada'), makePerson(t, 'bob'), makePerson(t, 'eve')];
const operators = [{ name: 'ada', key: ada.publicKey }];
const [node] = (await makeNodes(t, { size: 1, expect: 1, api: true, more: { operators } })) as [TestNode];
node.start();
const run = ({ home }: typeof ada, words: string) =>
  trivet(home, ...words.split(' '), '--server', node.address);
const fileOf = (name: string) => path.join(directory, `${name}.kubeconfig`);
const issue = (who: typeof ada, name: string, words = '') =>
  run(who, `kubeconfig --api-port ${node.apiPort} --force --out ${fileOf(name)} ${words}`.trim());
const kubectlOf = (name: string) => (words: string, object?: object) => {
  const file = path.join(directory, 'object.json');
  if (object) writeFileSync(file, JSON.stringify(object));
  return kubectlCommand(fileOf(name)).run([...words.split(' '), ...(object ? ['-f', file] : [])]);
};
const [owner, grace] = [kubectlOf('owner'), kubectlOf('grace')];
const ok = { code: 0 };

const specOf = (privileged: boolean) => ({
  containers: [{ name: 'c', image: 'i', securityContext: { privileged } }],
});
const pod = (name: string, privileged = true) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name },
  spec: specOf(privileged),
});
const deployment = (name: string) => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name },
  spec: {
    selector: { matchLabels: { name } },
    template: { metadata: { labels: { name } }, spec: specOf(true) },
  },
});
const service = {
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name: 's' },
  spec: { ports: [{ port: 80 }], externalIPs: ['192.0.2.9'] },
};
const violates = { code: 1, err: /may not violate PodSecurity "baseline"/ };

await until('the owner has a kubeconfig', async () => (await issue(ada, 'owner')).code === 0);
await until('the roles exist', async () =>
  /secrets/.test((await owner('get clusterrole admin -o json')).out),
);
for (const name of ['shop', 'drivers']) {
  await owner(`create namespace ${name}`);
  await until('its account exists', async () => (await owner(`-n ${name} get sa default`)).code === 0);
}

t.test('a writing role is not given where it leads to control over the cluster', async (t) => {
  const edit = '--user grace --role edit';
  await owner('create clusterrolebinding driver --clusterrole view --serviceaccount drivers:default');
  await owner('-n drivers create', pod('driver'));
  t.match(await issue(ada, 'grace', edit), { code: 1, err: /also applies to kube-system/ });
  t.match(await issue(ada, 'grace', `${edit} --namespace kube-system`), { code: 1, err: /own accounts/ });
  t.match(await issue(ada, 'grace', `${edit} --namespace drivers`), {
    code: 1,
    err: /drivers\/driver reaches its machine.*default of drivers has the role view in all namespaces/,
  });
  t.match(await issue(ada, 'grace', '--user grace --role cluster-admin --namespace shop'), ok);
});

t.test('even the highest role in a namespace reaches no machine', async (t) => {
  t.match(await grace('create', pod('plain', false)), ok);
  t.match(await grace('create', pod('root')), violates);
  t.match(await grace('create', deployment('root')), violates);
  t.match(await grace('create', service), { code: 1, err: /may not add externalIPs/ });
  t.match(await grace('debug plain --image i --profile sysadmin'), violates);
  for (const label of ['enforce=privileged', 'enforce-version=v1.0'])
    t.match(await grace(`label namespace shop pod-security.kubernetes.io/${label}`), {
      code: 1,
      err: /may not lower/,
    });
  t.match(await grace('label namespace shop pod-security.kubernetes.io/enforce=baseline'), ok);
  t.match(await grace('create', deployment('waiting')), violates, 'its pods would start without the label');
  t.match(await grace('label namespace shop pod-security.kubernetes.io/enforce-'), ok);
});

t.test('the owner’s workloads keep their privileges, and an editor cannot borrow them', async (t) => {
  t.match(await owner('-n shop create', deployment('till')), ok);
  t.match(await owner('-n shop create', service), ok);
  const name = await until('the controller creates the pod', async () =>
    (await grace('get pods -l name=till -o name')).out.trim(),
  );
  t.match(await grace('set image deployment/till c=other'), violates);
  t.match(await grace(`set image ${name} c=other`), violates);
  t.match(await grace(`exec ${name} -- id`), { code: 1, err: /may not enter a pod with privileged/ });
  for (const words of [
    'scale deployment/till --replicas 2',
    'rollout restart deployment/till',
    'label service s a=b',
  ])
    t.match(await grace(words), ok, words);
  await owner('-n drivers create rolebinding own --clusterrole edit --serviceaccount drivers:default');
  t.match(
    await owner('-n drivers --as system:serviceaccount:drivers:default create', pod('made')),
    ok,
    'a chart’s operator',
  );
});

t.test('an account of the namespace has the same limits, also after the editor has left', async (t) => {
  t.match(
    await grace('create rolebinding robot --clusterrole cluster-admin --serviceaccount shop:default'),
    ok,
  );
  const robot = kubectlOf('robot');
  writeFileSync(
    fileOf('robot'),
    (await grace('config view --raw')).out.replace(
      /client-certificate-data.*\n.*client-key-data.*/,
      `token: ${(await grace('create token default')).out.trim()}`,
    ),
  );
  t.match(await robot('create', pod('root')), {
    code: 1,
    err: /account of the shared namespace shop may not/,
  });
  t.match(await robot('delete rolebinding trivet:user:grace'), ok);
  t.match(await robot('create', pod('root')), violates);
  t.match(await robot('annotate namespace shop trivet/shared-'), { code: 1, err: /may not lower/ });
  await owner('label namespace shop pod-security.kubernetes.io/enforce=privileged');
  t.match(await robot('create', pod('root')), ok, 'the owner can allow it');
});

t.test('credentials name their issuer, and can end with that operator', async (t) => {
  await run(ada, `operators add bob ${bob.publicKey} --role full`);
  t.match((await run(bob, `operators add eve ${eve.publicKey} --role full`)).out, /\neve .* bob\n/);
  await issue(eve, 'spare', '--user spare --role cluster-admin');
  for (const who of [bob, ada]) await run(who, 'token create');
  t.match(
    (await run(ada, `kubeconfig --api-port ${node.apiPort} --list`)).out,
    /spare +cluster-admin .* eve\n/,
  );
  t.match((await run(ada, 'token list')).out, /issued by bob/);
  t.match(await run(ada, 'operators remove bob'), {
    code: 1,
    err: /still valid:\n +operator +eve .*\n +user +spare .*\n +token .*\n.*--revoke-issued/,
  });
  t.match(await run(bob, 'status'), { code: 1 }, 'the removal does not wait for the decision');
  t.match(await run(ada, 'operators remove bob --keep-issued'), ok);
  t.match(await kubectlOf('spare')('get secrets'), ok);
  t.match(await run(ada, 'operators remove bob --revoke-issued'), { code: 0, out: /eve +\(removed\)/ });
  t.match(await kubectlOf('spare')('get secrets'), { code: 1 });
  t.match((await run(ada, 'token list')).out, /^[^\n]*issued by ada\n$/);
  t.notMatch((await run(ada, `kubeconfig --api-port ${node.apiPort} --list`)).out, /^spare/m);
});

t.test('the restore of a namespace brings no withdrawn right back', async (t) => {
  const forged = 'contractor\x1b[2K\x1b[1A';
  await owner(`-n shop create rolebinding ${forged} --clusterrole admin --user mallory`);
  t.match(await run(ada, 'backup shop.backup --without-volumes'), ok);
  await owner(`-n shop delete rolebinding ${forged}`);
  await owner('label --overwrite namespace shop pod-security.kubernetes.io/enforce=restricted');
  const restore = 'restore shop.backup --namespace shop --confirm test';
  const mayEdit = async () => (await owner('-n shop --as mallory auth can-i create pods')).code === 0;
  const { code, err } = await run(ada, restore);
  t.equal(code, 0, err);
  t.match(
    err,
    /access: +RoleBinding contractor\\u001b\[2K\\u001b\[1A \(admin for User mallory\) of the backup is left out/,
  );
  t.notOk(await mayEdit());
  t.match((await owner('get namespace shop --show-labels')).out, /enforce=restricted/);
  t.match(await run(ada, `${restore} --with-access`), { code: 0, err: /gets .*=privileged, in place of/ });
  t.ok(await mayEdit());
});
