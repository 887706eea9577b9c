/** Runs three agents with the addon `alerts`, and ends them as a power cut would. */
import t from 'tap';
import { openReceiver } from '../../components/alerts/testing/receiver.ts';
import { listAt, stringAt } from '../../kubernetes/api/objects/read-path.ts';
import { until } from '../../testing/until.ts';
import { makeOperator } from '../integration/testing/kubectl.ts';
import { trivet } from '../integration/testing/person.ts';
import { makeNodes, type TestNode, untilHighlyAvailable } from '../integration/testing/test-cluster.ts';

t.setTimeout(900_000);

t.test('a lost machine and a lost quorum are each sent once, and so is their end', async (t) => {
  const { host, requests, answer } = await openReceiver(t);
  const operator = makeOperator(t, t.testdir());
  const operators = [{ name: operator.name, key: operator.key }];
  const nodes = await makeNodes(t, { size: 3, api: true, more: { operators } });
  for (const node of nodes) node.start();
  await untilHighlyAvailable(nodes);
  const names = await Promise.all(nodes.map(async (node) => (await node.status()).self.name));
  const [first, ...others] = nodes as [TestNode, TestNode, TestNode];
  const run = async (words: string) =>
    JSON.stringify(await trivet(t.testdirName, ...words.split(' '), '--socket', first.socket));
  const kubectl = async (words: string) => (await operator.kubectl(first, words.split(' '))).out;
  /** Waits for this number of messages, and returns all new ones. */
  const messages = async (count = 1) => {
    await until('a message arrives', () => requests.length >= count, 150);
    return requests.splice(0).map(({ body }) =>
      listAt(body, 'alerts')
        .map((one) => `${stringAt(one, 'status')} ${stringAt(one, 'annotations', 'summary')}`)
        .join(),
    );
  };

  const url = `http://me:hidden@${host}/`;
  await until(
    'the API answers',
    async () =>
      (await kubectl(`-n kube-system create secret generic hook --from-literal=webhook=${url}`)) !== '',
  );
  t.match(await run(`enable alerts --set webhook=${url}`), /^(?!.*hidden).*must be secret:webhook/);
  t.match(await run('enable alerts --set webhook=secret:hook --set delaySeconds=20'), /alerts +running/);
  t.match(await run('alerts test'), `Sent to webhook at ${host}.`);
  t.same(await messages(), ['firing This is a test.']);

  const sender = await until(
    'one node sends',
    async () => /(\S+) sends the alerts/.exec(await run('addons'))?.[1],
  );
  const index = names.indexOf(sender);
  await nodes[index]!.stop('SIGKILL');
  t.same(await messages(), [`firing ${names[index]} is offline.`], 'even if that machine sent the alerts');
  nodes[index]!.start();
  t.same(await messages(), [`resolved ${names[index]} is offline.`]);
  await until('the end is stored', async () => /No alert is firing/.test(await run('alerts list')));

  await Promise.all(nodes.map((node) => node.stop('SIGKILL')));
  first.start();
  t.same(await messages(), [`firing ${names[0]} reaches no quorum.`], 'with the URL from its disk');
  t.match(await run('alerts'), /reaches no quorum.*Switch on/);
  for (const node of others) node.start();
  t.same(await messages(), [`resolved ${names[0]} reaches no quorum.`]);

  answer.code = 500;
  await kubectl('create deployment web --image=web');
  t.same(await messages(), ['firing Deployment default/web is down.']);
  await until('the status names the receiver', async () =>
    /do not reach webhook.*status 500/.test((await first.status()).warnings.join()),
  );
  t.notMatch(nodes.map(({ output }) => output).join(), /hidden/);
});
