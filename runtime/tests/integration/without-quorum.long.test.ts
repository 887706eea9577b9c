/** A spare runs an application. The site loses power, and only the spare returns. */
import { existsSync, readdirSync, statSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import type { LocalNode } from '../../../image/local/up/local-node.ts';
import { trivetOn } from '../../../image/local/up/testing/local-commands.ts';
import { upCluster, withNodes } from '../../../image/local/up/testing/up-cluster.ts';
import type { ClusterStatus } from '../../admin/protocol.ts';
import { runScript } from '../../base/private-host/private-host.ts';
import {
  listPods,
  pagePath,
  pagePattern,
  serveShopImage,
  shopManifest,
} from '../../kubernetes/node/local-copy/testing/shop.ts';
import { until } from '../../testing/until.ts';

t.setTimeout(900_000);

const statusOf = async (node: LocalNode) =>
  JSON.parse(await trivetOn(node, 'status --json || true')) as ClusterStatus;

t.test('a spare runs its pods from its local copy', withNodes, async (t) => {
  const { nodes, network, kubectl } = await upCluster(t, 2);
  await trivetOn(nodes[0]!, 'config set roles.voters 1');
  await trivetOn(nodes[0]!, 'config set roles.standbys 0');
  const { name } = await until('one node is a spare', async () =>
    (await statusOf(nodes[0]!)).nodes.find(({ role }) => role === 'spare'),
  );
  const spare = nodes.find((node) => node.name === name)!;
  const voter = nodes.find((node) => node !== spare)!;
  const registry = await serveShopImage(path.join(spare.disk, 'registry'), (...words) =>
    spare.host.spawnInNetwork(...words),
  );
  t.teardown(registry.close);
  const untilPage = () =>
    until(
      'the page is served',
      async () => {
        const text = await runScript(
          network.host,
          `timeout 10 wget -qO- http://${spare.address}:30080${pagePath}`,
        );
        return pagePattern.test(text) && text;
      },
      120,
    );
  const untilPods = (pattern: RegExp) =>
    until(
      `the pods match ${pattern}`,
      async () => {
        const text = (await kubectl(listPods)).replace(/ +/g, ' ');
        if (pattern.test(text)) return text;
        throw new Error(text);
      },
      120,
    );
  // httpd forks for each request and each probe. Only the server leads its process group.
  const listServers = `ps -o pid,pgid,args | awk '$1 == $2 && $3 == "httpd" { print $1 }'`;
  const servers = async () => (await runScript(spare.host, listServers)).split('\n');
  const copy = path.join(spare.disk, 'lib/trivet/local-copy');

  await kubectl(['apply', '-f', '-'], shopManifest(`127.0.0.1:${registry.port}`, name));
  const pods = await untilPods(/^(\S+ true 0 \S+\n?){3}$/);
  const page = await untilPage();
  await until('the copy no longer changes', () => Date.now() - statSync(copy).mtimeMs > 3_000);
  registry.close();
  await Promise.all(nodes.map((node) => node.stop()));
  await spare.start();
  t.equal(await untilPage(), page, 'the page has its data after a power cut');
  const { warnings } = await statusOf(spare);
  t.match(
    warnings.join('\n'),
    /runs its pods from its local copy.*\n.*wait.*default\/till-\S+ \(Deployment with Recreate\)\./,
  );
  t.equal((await servers()).length, 2);

  await spare.killProgram('agent');
  await runScript(spare.host, `kill -9 ${(await servers()).join(' ')}`);
  spare.startProgram('agent');
  t.equal(await untilPage(), page, 'crashed containers restart, also after a restart of the agent');

  const running = await servers();
  await voter.start();
  const later = await untilPods(/^db-0 true 2 \S+\ntill\S+ true 1 \S+\nweb\S+ true 2 /);
  t.equal(later.replace(/true \d/g, 'true 0'), pods, 'the pods and their addresses are the same');
  t.strictSame(
    (await servers()).filter((pid) => running.includes(pid)),
    running,
    'the quorum restarts nothing',
  );
  t.notMatch((await statusOf(spare)).warnings.join(), /local copy|wait for the quorum/);
  t.match(await kubectl(['get', 'events']), /UsingLastImage +pod\/web/, 'events arrive later');

  await trivetOn(voter, 'config set cluster.localCopy voters');
  await until('the setting erases the copy', () => !existsSync(copy));
  await trivetOn(voter, 'config set cluster.localCopy all');
  await until('the copy is written again', () => readdirSync(copy).length > 10);
  await trivetOn(voter, `remove-node ${name} --lose-volumes`);
  await t.resolves(until('a removed node erases its copy', () => !existsSync(copy)));
});
