/** Tests the source addresses of pods and of the ingress, with the rules in a real kernel. */
import t from 'tap';
import { until } from '../../../testing/until.ts';
import { startLab } from '../testing/lab.ts';
import { whyNoMachines } from '../testing/machines.ts';

t.setTimeout(120_000);

t.test('a pod can send only from addresses that are routed to it', { skip: whyNoMachines() }, async (t) => {
  const [node] = (await startLab(t)).machines;
  const [a = ''] = await node.startPod('a');
  const [b, c] = [await node.startPod('b'), await node.startPod('c')];
  await until('the rules exist', () => node.run('nft list chain ip6 trivet-services sources'), 20);
  const counters = () => node.run('ip netns exec b grep -E "^Icmp:|InEchos" /proc/net/snmp /proc/net/snmp6');
  for (const [index, target] of b.entries()) {
    await node.run(`ip netns exec a ping -c 1 -W 5 ${target}`);
    const before = await counters();
    await node.run(`ip -n a address add ${c[index]} dev lo`);
    t.match(
      await node.run(`ip netns exec a ping -c 1 -W 1 -I ${c[index]} ${target} || true`),
      /1 packets tr/,
    );
    t.equal(await counters(), before, `nothing arrives from ${c[index]}`);
  }

  // Istio's ambient mode gives the node's probes this source address.
  const chain = `type nat hook postrouting priority 90; ip daddr ${a} snat to 169.254.7.127;`;
  await node.ask({ operation: 'nft', input: `table ip mesh {\nchain probes { ${chain} }\n}\n` });
  t.equal(await node.get(`${a}:8080`), 'a [::ffff:169.254.7.127]');
});

t.test('a mesh cannot take the ingress for a probe of the node', { skip: whyNoMachines() }, async (t) => {
  const [node] = (await startLab(t)).machines;
  const [pod = '', pod6 = ''] = await node.startPod('a');
  await until('the rules exist', () => node.run('nft list chain ip6 trivet-services sources'), 20);
  const client = `
    const socket = require('node:net').connect({ host: process.argv[1], localAddress: process.argv[2], port: 8080 });
    socket.write('GET /cgi-bin/who HTTP/1.0\\n\\n');
    socket.pipe(process.stdout);`;
  for (const [family, host, ingress, probes, seen] of [
    ['ip', pod, '10.42.1.0', '169.254.7.127', '::ffff:10.42.1.0'],
    ['ip6', pod6, 'fd42:0:0:1::', 'fd16:9254:7127:1337::1', 'fd42:0:0:1::'],
  ] as const) {
    await node.run(`ip address replace ${ingress} dev lo`);
    const chain = `type nat hook postrouting priority srcnat; ${family} daddr ${host} snat to ${probes};`;
    await node.writeRules(`table ${family} mesh {\nchain probes { ${chain} }\n}\n`);
    const answer = await node.runInNetwork(process.execPath, ['-e', client, host, ingress]);
    t.equal(answer.trim().split('\n').at(-1), `a [${seen}]`);
  }
});
