/** Tests an agent whose configuration has a host name and a domain that cannot be resolved. */
import t from 'tap';
import { until } from '../../testing/until.ts';
import { makeNodes, type TestNode } from './testing/test-cluster.ts';

t.setTimeout(120_000);

t.test('an agent reports a host name and a domain that it cannot resolve, and continues', async (t) => {
  const more = { discovery: { mdns: false, addresses: ['nodes.invalid'], domain: 'edge.invalid' } };
  const [node] = (await makeNodes(t, { size: 1, expect: 2, more })) as [TestNode];
  node.start();
  const status = await until('the status reports the unknown host name', async () => {
    const seen = await node.status();
    return /nodes\.invalid cannot/.test(seen.reason ?? '') ? seen : null;
  });
  t.match(status.reason, /^1 of 2 nodes found/);
  t.match(status.reason, /nodes\.invalid cannot be looked up: .+\./);
  await until('the status also reports the unknown domain', async () =>
    /_trivet\._tcp\.edge\.invalid cannot/.test((await node.status()).reason ?? ''),
  );
  await until('the log also reports the unknown host name', async () =>
    /a name cannot be looked up; it is tried again name=nodes\.invalid/.test(node.output),
  );
  t.equal(node.running, true);
  await node.stop('SIGTERM');
});
