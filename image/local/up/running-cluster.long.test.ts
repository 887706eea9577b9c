/** Uses a cluster of `trivet up` without `--server`: power, a further node, new versions, recovery. */
import { chownSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import root from 'tap';
import { builderCommand } from '../../../runtime/testing/commands.ts';
import { until } from '../../../runtime/testing/until.ts';
import { withNodes } from './testing/up-cluster.ts';
import { openWorkstation } from './testing/workstation.ts';

const timeout = 1_800_000;
root.setTimeout(timeout);

const recipeOf = (version: number): string => `
extends: cloud-x86_64
name: shop
release: { stableSeconds: 10 }
images:
  - name: web
    reference: trivet.local/web:${version}
    debian: [busybox-static]
    command: [/usr/bin/busybox, httpd, -f, -h, /www]
    files: [{ path: /www/index.html, content: "version ${version}" }]
node: { labels: { example.com/version: "${version}" } }
manifests:
  - content: |
      apiVersion: apps/v1
      kind: DaemonSet
      metadata: { name: web }
      spec:
        selector: { matchLabels: { app: web } }
        # The node that is off counts as one unavailable pod.
        updateStrategy: { rollingUpdate: { maxUnavailable: 2 } }
        template:
          metadata: { labels: { app: web } }
          spec: { containers: [{ name: web, image: "trivet.local/web:${version}" }] }
      ---
      apiVersion: v1
      kind: Service
      metadata: { name: web }
      spec: { type: LoadBalancer, selector: { app: web }, ports: [{ port: 80 }] }
      ---
      { apiVersion: v1, kind: ConfigMap, metadata: { name: version-${version} } }
`;

function untilPage(port: number | undefined, text: string): Promise<unknown> {
  const read = () => fetch(`http://127.0.0.1:${port}/`, { signal: AbortSignal.timeout(3_000) });
  return until(`the page has ${text}`, async () => (await (await read()).text()) === text, 180);
}

root.test('a running cluster takes commands', { ...withNodes, timeout }, async (t) => {
  const { up, trivet, kubectl, kubeconfig, clusters } = openWorkstation(t);
  const succeed = async (line: string): Promise<string> => {
    const { code, out, err } = await trivet(...line.split(' '));
    if (code !== 0) throw new Error(`${line}: ${out}${err}`);
    return out;
  };
  const recipe = `${kubeconfig}.yaml`;
  writeFileSync(recipe, recipeOf(1));
  const { floating, ports } = await up(recipe, '--offline', '--nodes', '2', '-p', '0:80@192.168.77.200');

  t.match(await succeed('machines add'), /node-3 +on/);
  t.match(await succeed('status --wait-ha'), 'node-3 online', 'a blank node joins');
  await succeed(`enable load-balancer --set addresses=${floating?.address}`);
  await t.resolves(untilPage(floating?.httpPort, 'version 1'), 'the virtual IP answers');
  t.match(await succeed('status --node node-2'), 'this node: node-2 ');
  t.match(await trivet('recover'), { code: 2, err: /add --node with one of node-1, node-2, node-3/ });
  await kubectl(['create', 'configmap', 'kept']);

  t.match(await succeed('machines off node-1'), /node-1 +off/);
  await t.resolves(untilPage(ports[0]?.port, 'version 1'), 'the page survives a power cut');
  await until('the others notice it', async () => (await succeed('status')).includes('node-1 offline'), 120);
  t.match(await kubectl(['get', 'configmaps']), 'kept', 'kubectl uses another node');

  writeFileSync(recipe, recipeOf(2));
  t.strictSame((await up(recipe)).ports, ports, 'the next version keeps the ports');
  const maps = () => kubectl(['get', 'configmaps', '-o', 'name']);
  t.match(
    await maps(),
    /kept\n.*\nconfigmap\/version-1\nconfigmap\/version-2$/,
    'nothing is pruned during the trial',
  );
  await t.resolves(untilPage(floating?.httpPort, 'version 2'), 'the new image runs');
  await kubectl(['run', 'old', '--image=trivet.local/web:1']);
  await t.resolves(
    kubectl(['wait', 'pod/old', '--for=condition=Ready', '--timeout=120s']),
    'the old image still runs',
  );
  await succeed('machines on node-1');
  const labelled = () => kubectl(['get', 'nodes', '-l', 'example.com/version=2', '-o', 'name']);
  await t.resolves(
    until(
      'all nodes have the label',
      async () => (await labelled()) === 'node/node-1\nnode/node-2\nnode/node-3',
      120,
    ),
    'a node that was off gets the version too',
  );
  await until('the old object is pruned', async () => !(await maps()).includes('version-1'), 180);

  writeFileSync(recipe, recipeOf(3));
  t.match(await trivet('up', recipe, '--timeout', '1'), { code: 1, err: /start the previous version again/ });
  await t.resolves(
    untilPage(floating?.httpPort, 'version 2'),
    'a version that does not start in time is rolled back',
  );
  await succeed('status --wait-ha');

  await succeed('machines off node-2 node-3');
  await until('the node continues alone', () => succeed('recover --node node-1 --confirm local'), 180);
  // The recovered cluster has a new CA. The message names the file that the user must remove.
  const pinned = path.join(clusters, '../running/local.trivet/known-clusters/local.json');
  await until('the new CA is refused', async () => (await trivet('status')).err.includes(pinned), 180);
  rmSync(pinned);
  // Together, the two would continue the old cluster.
  await succeed('machines on node-2');
  await until(
    'the second node joins',
    async () => /node-2\S* online/.test(await succeed('status --node node-1')),
    180,
  );
  await succeed('machines on node-3');
  const status = await succeed('status --wait-ha');
  for (const name of ['node-1', 'node-2', 'node-3'])
    t.match(status, ` ${name} online`, `${name} keeps its name`);
});

root.test('the user who ran sudo reaches the cluster without it', { ...withNodes, timeout }, async (t) => {
  const home = mkdtempSync(path.join(tmpdir(), 'trivet-user-'));
  t.teardown(() => rmSync(home, { recursive: true }));
  chownSync(home, 4711, 4711);
  // The user exists only in the mount namespace of the commands.
  const sudo = `(cat /etc/passwd; echo ada:x:4711:4711::${home}:) >${home}/passwd; mount --bind ${home}/passwd /etc/passwd
    SUDO_UID=4711 SUDO_GID=4711 KUBECONFIG= exec "$0" "$@"`;
  const { trivet } = openWorkstation(t, { prefix: ['unshare', '--mount', 'sh', '-ec', sudo] });
  const asUser = builderCommand.with({ uid: 4711, gid: 4711, cwd: home, env: { HOME: home } });
  t.match((await trivet('up', '--api-only')).out, /Status: +trivet status\n/);
  t.match(asUser.runSync(['status']), { out: 'node-1 online' });
  t.match(asUser.runSync(['machines', 'off', 'node-1']), { code: 1, err: 'use sudo here too' });
  await trivet('down');
  t.strictSame(readdirSync(path.join(home, '.local/state/trivet/running')), []);
});
