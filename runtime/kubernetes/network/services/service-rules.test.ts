/** Tests the check of pods' source addresses, with the rules in a real kernel. */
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
