/**
 * Two local nodes and a witness keep a page behind the ingress and its floating address. The visitor reaches
 * all nodes, also while they do not reach each other.
 */
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { askAgent } from '../../../runtime/admin/client.ts';
import { untilLeading, untilWhole } from '../../../runtime/admin/testing/cluster-waits.ts';
import { runScript } from '../../../runtime/base/private-host/private-host.ts';
import { ingressOf, objectOf } from '../../../runtime/components/ingress/testing/objects.ts';
import { OutageMeter } from '../../../runtime/testing/outage.ts';
import { until } from '../../../runtime/testing/until.ts';
import { addresses } from './cluster-plan.ts';
import type { LocalNode } from './local-node.ts';
import { trivetOn } from './testing/local-commands.ts';
import { localCluster, socketOf } from './testing/local-nodes.ts';
import { busyboxImage, busyboxRecipe, upCluster, withNodes } from './testing/up-cluster.ts';

const timeout = 900_000;
t.setTimeout(timeout);

const statusOf = (node: LocalNode) => askAgent(socketOf(node), 'status');
const labels = { app: 'a' };
const command = ['sh', '-c', 'mkdir /www; echo open >/www/index.html; exec httpd -f -h /www'];
const spec = {
  containers: [{ name: 'web', image: busyboxImage, command }],
  tolerations: [{ operator: 'Exists' }],
};
const application = objectOf('apps/v1', 'DaemonSet', 'a', {
  spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
});

t.test('two nodes and a witness', { ...withNodes, timeout }, async (t) => {
  const { nodes, network, kubectl } = await upCluster(t, 3, 'test', busyboxRecipe, { hasWitness: true });
  const [one, two, witness] = nodes as [LocalNode, LocalNode, LocalNode];
  const other = (node: LocalNode) => (node === one ? two : one);
  const get = (object: string, field: string) => kubectl(['get', object, '-o', `jsonpath={${field}}`]);
  const visit = async (address: string = addresses.floating) =>
    (
      await runScript(network.host, `timeout 1 wget -qO- --header 'Host: plain.test' http://${address}/`)
    ).trim() === 'open';
  const onlyHolder = async () => {
    const running = nodes.filter(({ isOn }) => isOn);
    const lists = await Promise.all(running.map(({ host }) => runScript(host, 'ip -4 -o address')));
    const holders = running.filter((_, index) => lists[index]?.includes(`${addresses.floating}/`));
    return holders.length === 1 && holders[0] !== witness && holders[0];
  };
  /** The switch passes no frames between isolated ports. */
  const isolate = (word: 'on' | 'off', ...pair: readonly LocalNode[]) =>
    runScript(
      network.host,
      pair.map(({ name }) => `/usr/bin/ip link set ${name} type bridge_slave isolated ${word}`).join(' && '),
    );
  const untilRecovered = async () => {
    for (const { address } of [one, two]) await until('each node serves', () => visit(address), 120);
    const { leader } = await untilWhole(localCluster([one, two, witness]), {
      accepts: (_, leading) => leading !== witness,
    });
    await until('the page is served', () => visit());
    return { leader, holder: await until('one node has the address', onlyHolder) };
  };
  const survive = async (name: string, cause: () => Promise<unknown>) => {
    using page = new OutageMeter(() => visit());
    await cause();
    page.streak = 0;
    await until('the page is served during the fault', () => page.streak >= 40, 120);
    t.ok(await onlyHolder(), `${name}: one holder; the page paused ${page.text}`);
    for (const node of nodes) await node.start();
    await isolate('off', ...nodes);
    site = await untilRecovered();
  };

  await trivetOn(one, `enable load-balancer --set addresses=${addresses.floating}`);
  await trivetOn(witness, 'enable ingress');
  await kubectl(['create', 'service', 'clusterip', 'a', '--tcp=80']);
  for (const object of [application, ingressOf('plain')])
    await kubectl(['apply', '--validate=false', '-f', '-'], JSON.stringify(object));
  let site = await untilRecovered();
  t.equal(await get('daemonset/a', '.status.desiredNumberScheduled'), '2');
  t.equal(await get('endpoints/kubernetes', '..ip'), `${one.address} ${two.address}`);
  t.match(await kubectl(['get', 'node', witness.name]), /NotReady +witness/);
  t.equal(await runScript(witness.host, 'pidof haproxy || true'), '');
  await t.rejects(askAgent(socketOf(witness), 'certificates.ca'), /is a witness/);
  t.match(await trivetOn(one, 'status'), /witness: +node-3 .*keys.*\n.*survives/);
  t.strictSame((await statusOf(witness)).warnings, []);

  await survive('the holder is lost', () => site.holder.stop());
  await survive('the witness is lost', () => witness.stop());
  await survive('no link between leader and witness', () => isolate('on', site.leader, witness));
  await survive('no link between follower and witness', () => isolate('on', other(site.leader), witness));
  await survive('the other node is lost', () => other(site.holder).stop());
  t.equal(site.leader.name, site.holder.name);
  await survive('no link between the nodes, the holder leads', () => isolate('on', one, two));
  while (site.leader === site.holder) {
    await site.leader.killProgram('agent');
    await untilLeading(localCluster([other(site.leader)]));
    site.leader.startProgram('agent');
    site = await untilRecovered();
  }
  await survive('no link between the nodes, the other leads', async () => {
    await isolate('on', one, two);
    await until('only the leader has the address', async () => (await onlyHolder()) === site.leader);
    // The address moves before the node can tell a broken link from a lost leader (`cut-off.ts`).
    await until('the status names the broken link', async () =>
      (await statusOf(site.holder)).reason?.includes(`does not reach the leader ${site.leader.name}`),
    );
  });

  const restartAs = async (isWitness: boolean) => {
    await two.stop();
    const file = path.join(two.disk, 'trivet.json');
    const settings = JSON.parse(readFileSync(file, 'utf8'));
    writeFileSync(file, JSON.stringify({ ...settings, node: { ...settings.node, witness: isWitness } }));
    await two.start();
  };
  const untilWarned = (text: string) =>
    until(text, async () => (await statusOf(two)).warnings.join().includes(text));
  const volume = path.join(two.disk, 'lib/trivet/pods/claims/pvc-1');
  mkdirSync(volume, { recursive: true });
  await restartAs(true);
  await untilWarned('node.witness is not in force, because this machine has volumes');
  await untilRecovered();
  rmSync(volume, { recursive: true });
  await restartAs(true);
  await untilWarned('are witnesses');
  await until('its pod is removed', async () => (await get('pods', '..nodeName')) === one.name, 120);
  t.has(await statusOf(one), { highAvailability: false });
  await restartAs(false);
  await until(
    'it runs a pod again',
    async () => (await get('daemonset/a', '.status.numberReady')) === '2',
    120,
  );
});
