/** The image's ssh logs in at a relay from within its unit's sandbox. */
import { pipeline } from 'node:stream';
import t from 'tap';
import { waitForCluster } from '../../../image/local/qemu/lab/observe.ts';
import { withNodes } from '../../../image/local/up/testing/up-cluster.ts';
import { openLoopbackPort } from '../../../runtime/base/loopback-port.ts';
import { until } from '../../../runtime/testing/until.ts';
import { relayAddress, startRelay } from '../../../runtime/tests/addons/testing/ssh-relay.ts';
import { trivet } from '../../trivet-command.ts';
import { patiently } from '../testing/operated-site.ts';
import { aloneRecipe, formingLimitSeconds, stageImage, stageLab } from '../testing/stage.ts';

const timeout = 3_600_000;
t.setTimeout(timeout);

t.test('a machine opens and closes its listener', { ...withNodes, timeout }, async (t) => {
  const relay = await startRelay(t, await trivet('remote-access sshd-config'));
  const ended = new AbortController();
  t.teardown(() => ended.abort());
  const port = await openLoopbackPort(ended.signal, (socket) => {
    const { stdin, stdout } = relay.host.spawn('/bin/nc', [relayAddress, '443']);
    pipeline(socket, stdin!, () => {});
    pipeline(stdout!, socket, () => {});
  });
  const lab = stageLab(t, await stageImage(aloneRecipe), { direct: true });
  await lab.addGateway(1, port);
  const [machine] = await lab.startMachines(1);
  await waitForCluster([machine!], formingLimitSeconds);
  const run = (...words: string[]) =>
    patiently(words.join(' '), () => trivet([...words, '--socket', machine!.adminSocket]));
  const untilPrints = (word: string, pattern: RegExp) =>
    until(
      `${word} prints ${pattern}`,
      () => run(word).then((text) => (pattern.test(text) ? text : Promise.reject(new Error(text)))),
      240,
    );
  const isListening = async () => (await relay.listening()).some((one) => /^127\.[1-9]/.test(one));

  await run('enable', 'remote-access', '--set', 'relay=10.77.0.2:80', '--set', `hostKeys=${relay.hostKey}`);
  await run('remote-access', 'open');
  await untilPrints('addons', /refuses the site’s key/);
  relay.setKeys(await run('remote-access', 'key'));
  await untilPrints('remote-access', /is connected/);
  t.ok(await isListening());
  t.comment(await run('services'));
  await run('remote-access', 'close');
  await until('the listener has ended', async () => !(await isListening()));
  await until('the unit has ended', async () => !/remote-access.*running/.test(await run('services')), 60);
});
