import t from 'tap';
import { addonSettings } from '../../config/addons/list.ts';
import { type Copy, explainCopies, retentionOf, shortenedTo } from './copies.ts';
import { copyNames, nodeLabel, noImage } from './names.ts';
import { claimOf } from './objects/copy-objects.ts';
import { planSender, validateRemoteWrite } from './objects/remote-write.ts';
import { type Observed, planCopies } from './plan-copies.ts';

const [a, b] = copyNames;
const settings = addonSettings({ addons: {} }, 'monitoring');
const nodeOf = (name: string, image = 'abc', spec = {}): Observed['nodes'][number] => ({
  apiVersion: 'v1',
  kind: 'Node',
  metadata: { name, labels: { [nodeLabel]: image } },
  spec,
});
const [one, two, three] = [nodeOf('one'), nodeOf('two'), nodeOf('three')];

function copyOf(name: string, node: string | null, isReady = true): Copy {
  const claim = { ...claimOf(name, settings), spec: node === null ? {} : { volumeName: `of-${name}` } };
  return { name, node, claim: claim as Copy['claim'], pod: undefined, isReady };
}

function plan(nodes: Observed['nodes'], copies: readonly Copy[], more: Partial<Observed> = {}) {
  return planCopies({
    settings,
    clusterName: 'c',
    nodes,
    copies,
    members: [],
    serving: a,
    sender: null,
    keyId: '',
    nowMilliseconds: 0,
    ...more,
  });
}

const claimChanges = (...words: Parameters<typeof plan>) =>
  plan(...words).flatMap((write) => {
    if (write.kind === 'create') return `+${write.object.metadata.name}`;
    return write.kind === 'remove' && write.ref.resource === 'persistentvolumeclaims'
      ? `-${write.ref.name}`
      : [];
  });

t.test('planCopies makes a copy for each suitable node, up to two', async (t) => {
  t.same(claimChanges([one], []), [`+${a}`]);
  t.same(claimChanges([one, two, three], []), [`+${a}`, `+${b}`]);
  const tainted = nodeOf('two', 'abc', { taints: [{ key: 'k', effect: 'NoSchedule' }] });
  const earlier = { ...three, metadata: { name: 'earlier' } };
  t.same(claimChanges([one, tainted, earlier, nodeOf('small', noImage)], [copyOf(a, 'one')]), []);
  t.same(claimChanges([one], [copyOf(a, 'one'), copyOf(b, null)]), [`-${b}`]);
  t.same(claimChanges([one, two], [copyOf(a, 'one'), copyOf(b, 'one')]), [`-${b}`]);
});

t.test('planCopies deletes a history only when its machine was removed', async (t) => {
  const copies = [copyOf(a, 'one', false), copyOf(b, 'two')];
  t.same(claimChanges([nodeOf('one', noImage), two, three], copies), []);
  t.same(claimChanges([two, three], copies, { members: ['one'] }), []);
  t.same(claimChanges([two, three], copies, { members: null }), []);
  t.same(claimChanges([], [{ ...copyOf(a, 'one'), node: null }]), []);
  t.same(claimChanges([two], copies), [`-${a}`]);
  t.same(claimChanges([two, three], copies.slice(1)), [`+${a}`]);
  t.match(explainCopies(copies), ['on one is not ready. The other copy answers']);
});

t.test('planCopies moves the Service only away from a copy that is not ready', async (t) => {
  const service = (isReady: boolean, serving: string) =>
    JSON.stringify(plan([one, two], [copyOf(a, 'one', isReady), copyOf(b, 'two')], { serving })[0]);
  t.match(service(true, a), a);
  t.match(service(false, a), b);
  t.match(service(true, b), b);
});

t.test('planCopies serves the older history until a replacement has caught up', async (t) => {
  const day = 86_400_000;
  const copies = [copyOf(b, 'two'), copyOf(a, 'one')].map((copy, index) => {
    const metadata = { creationTimestamp: new Date(index * day).toISOString() };
    return { ...copy, claim: { ...copy.claim, metadata } };
  });
  t.match(JSON.stringify(plan([one, two], copies, { nowMilliseconds: 2 * day })[0]), b);
  t.match(JSON.stringify(plan([one, two], copies, { nowMilliseconds: 16 * day })[0]), a);
});

t.test('a shortened retention lasts until the settings change', async (t) => {
  const full = copyOf(a, 'one');
  const copy = { ...full, claim: { ...full.claim, ...shortenedTo(3, settings) } };
  t.match(JSON.stringify(plan([one], [copy])), '-retentionPeriod=3d');
  t.equal(retentionOf(copy, { ...settings, maxMegabytes: 5000 }), 15);
});

t.test('an unusable Secret stops only remote write, and is explained', async (t) => {
  const remote = { ...settings, remoteWrite: 'https://a.example/w', remoteWriteSecret: 's' };
  const x = btoa('x');
  for (const [secret, text] of [
    [null, 'kube-system/s is missing'],
    [{ data: { other: x } }, 'needs one of the keys'],
    [{ data: { password: x } }, 'both username and password'],
    [{ data: { password: x, username: btoa('x\n') } }, 'line end'],
    [{ data: { 'ca.crt': x } }, 'PEM'],
  ] as const) {
    t.match(validateRemoteWrite(remote, secret), text);
    t.equal(planSender(remote, secret), null);
  }
  t.match(planSender(remote, { data: { token: x } })?.files, { 'authorities.crt': 'BEGIN CERTIFICATE' });
});
