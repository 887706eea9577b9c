/** A floating IPv6 address works inside the helper's sandbox, and beside networkd. */
import { connect } from 'node:net';
import t from 'tap';
import { waitForCluster } from '../../../image/local/qemu/lab/observe.ts';
import { until } from '../../../runtime/testing/until.ts';
import { formingLimitSeconds, stageImage, stageLab, withBootFiles } from '../testing/stage.ts';

const timeout = 1_500_000;
t.setTimeout(timeout);

const address = 'fd000077000000000000000000000100';
/** An unsolicited neighbour advertisement from the address to all nodes. */
const announcement = new RegExp(`3aff${address}ff020{27}18800.{4}20000000${address}`, 'g');

t.test('a machine on a network with only IPv6 holds the address of its cluster', { timeout }, async (t) => {
  const image = await stageImage();
  const lab = stageLab(t, image, { direct: true });
  const machine = await lab.addMachine({
    image: withBootFiles(image, lab.directory, {
      'machine.yaml':
        'network: { interfaces: [{ name: eth0, dhcp: false, addresses: ["fd00:77::11/64"] }] }\n',
      'trivet.yaml': 'cluster: { expect: 1, address: "fd00:77::100" }\n',
    }),
  });
  let heard = '';
  const neighbour = connect(await lab.virtualSwitch.addPort('neighbour')).on('data', (bytes) => {
    heard += bytes.toString('hex');
  });
  t.teardown(() => void neighbour.destroy());
  await machine.powerOn();
  await waitForCluster([machine], formingLimitSeconds);
  await until(
    'the address outlasts its lifetime',
    () => (heard.match(announcement) ?? []).length > 30,
    formingLimitSeconds,
  );
  const { warnings, nodes } = await machine.request('status');
  t.notMatch(warnings.join('\n'), /address/i);
  t.match(JSON.stringify(nodes), /fd00:77::11/);
  t.notMatch(JSON.stringify(nodes), /fd00:77::100/, 'it is none of the machine’s own addresses');
});
