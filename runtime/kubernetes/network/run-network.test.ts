/** Tests the network of simulated machines while an agent or the quorum is missing. */
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { setTimeout as pause } from 'node:timers/promises';
import t from 'tap';
import { until } from '../../testing/until.ts';
import { startLab } from './testing/lab.ts';
import { whyNoMachines } from './testing/machines.ts';

t.setTimeout(600_000);
const options = { skip: whyNoMachines() };
const lookUp = 'timeout 2 nslookup -type=a ns.dns.cluster.local 10.96.0.10';

t.test('tunnel, rules and DNS come up although no write to the API succeeds', options, async (t) => {
  const [node] = (await startLab(t, { isReadOnly: true })).machines;
  await node.startPod('a');
  t.match(await until('DNS answers', () => node.run(`ip netns exec a ${lookUp}`), 30), /Name:/);
  t.match(await until('the route exists', () => node.run('ip route show 10.42.2.0/24 | grep .')), /trivet0/);
});

t.test('another node answers DNS questions while the agent sends no heartbeats', options, async (t) => {
  const { machines, networks } = await startLab(t, { dnsAnswers: async () => true });
  const [node, other] = machines;
  await node.startPod('a');
  const mute = `echo 'table ip test { chain in { type filter hook input priority 0; udp dport 10053 drop; }; }' | nft -f -`;
  await node.run(mute);
  t.match(await until('DNS answers', () => node.run(`ip netns exec a ${lookUp}`), 40), /Name:/);
  t.match(await node.run(lookUp), /Name:/, 'also for pods with hostNetwork');

  await node.run('nft delete table ip test');
  await other.run(mute);
  await t.rejects(node.run(`ip netns exec a ${lookUp}`));
  const heartbeat = 'timeout 1 nslookup -port=9 beat 10.96.0.10 >/dev/null 2>&1';
  await t.resolves(
    until('the own server answers', () => node.run(`${heartbeat}; ip netns exec a ${lookUp}`), 20),
  );

  t.match(await other.get('10.42.1.1:1'), /refused/);
  await networks[0]?.leave();
  t.match(await other.get('10.42.1.1:1'), /timed out/, 'a machine that shuts down ignores probes');
});

t.test('the first rules of an agent name the DNS backup, also if it answers slowly', options, async (t) => {
  // Only the second node knows another one from its start.
  const [, node] = (await startLab(t, { dnsAnswers: () => pause(5_000, true) })).machines;
  const backups = await until('the rules exist', () =>
    node.run('nft list map ip trivet-services dns-backups'),
  );
  t.match(backups, /10\.96\.0\.10 : 10\.42\.1\.1 \. 10053/);
});

t.test('the DNS backup keeps the questions until the own server listens', options, async (t) => {
  const occupier = createSocket('udp4').bind(0, '127.0.0.1').unref();
  await once(occupier, 'listening');
  const { port } = occupier.address();
  let [checks, heartbeats] = [0, 0];
  const starting = startLab(t, {
    dnsPortOf: (number) => (number === 2 ? port : 0),
    dnsAnswers: async () => ++checks > 0,
    onHeartbeat: (number) => {
      if (number === 2) heartbeats += 1;
    },
  });
  // With two nodes, the third check follows five seconds after a first one.
  await until('the backup is checked again', () => checks > 2, 60);
  t.equal(heartbeats, 0);
  occupier.close();
  await starting;
  await t.resolves(until('the heartbeats begin', () => heartbeats > 0));
});
