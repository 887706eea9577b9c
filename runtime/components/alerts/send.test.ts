import { once } from 'node:events';
import http from 'node:http';
import net from 'node:net';
import { json } from 'node:stream/consumers';
import t from 'tap';
import { problemOf } from '../../base/problems/problem.ts';
import { addonSettings } from '../../config/addons/list.ts';
import { alertOf } from './alert.ts';
import { alerts } from './declaration.ts';
import { postedAlert } from './messages.ts';
import { findReceivers, type Receiver } from './receivers.ts';
import { send } from './send.ts';
import { openReceiver } from './testing/receiver.ts';

const settings = addonSettings({ addons: {} }, 'alerts');
const alert = alertOf(
  problemOf('ApplicationDown', 'a', { title: '<!channel> & "é"\r\nBcc: x', namespace: 'shop' }),
  0,
);
const sendTo = (kind: Receiver['kind'], url: string, count = 1) =>
  send(
    { kind, id: kind, url: new URL(url) },
    { site: 'edge', clusterId: 'c1', alerts: Array(count).fill(alert) },
    settings,
  );

t.test('send writes the format of each receiver', async (t) => {
  const { host, requests } = await openReceiver(t);
  t.equal(await sendTo('webhook', `http://me:p%2F%@${host}/hook?key=1`), null);
  t.has(requests.pop(), {
    url: '/hook?key=1',
    authorization: `Basic ${btoa('me:p/%')}`,
    body: {
      version: '4',
      status: 'firing',
      commonLabels: { alertname: 'ApplicationDown', namespace: 'shop' },
    },
  });
  await sendTo('slack', `http://${host}/`);
  t.match(requests.pop(), { body: { text: '&lt;!channel&gt; &amp; "é"' } });
  await sendTo('ntfy', `http://:token@${host}/ntfy/shop`, 150);
  t.match(requests.pop(), {
    url: /^\/ntfy\/$/,
    authorization: 'Bearer token',
    body: {
      topic: 'shop',
      title: '[edge] <!channel> & "é" Bcc: x (and 149 more)',
      message: /^.{3000,3600}And \d+ more/s,
    },
  });
});

t.test('send explains a failure without the credential', async (t) => {
  const receiver = await openReceiver(t);
  const url = `http://me:hidden@${receiver.host}/hidden`;
  receiver.answer.code = 401;
  t.equal(
    await sendTo('webhook', url),
    `Alerts do not reach webhook at ${receiver.host} (HTTP status 401). Check the user and the password, then: trivet alerts test`,
  );
  t.match(await sendTo('webhook', url.replace('http', 'https')), /^(?!.*hidden).*\(E\w+\)/);
});

t.test('wrong settings name their correction, and no credential', async (t) => {
  const { smtp, slack, ntfy } = alerts.settings;
  t.match(smtp.validate('smtp://me:hidden@host'), /^(?!.*hidden)must be secret:smtp.*create secret/);
  t.match(slack.validate('https://host/hidden'), /^(?!.*hidden)must be secret:slack/);
  t.match(ntfy.validate('https://host'), 'must end with a topic');
  const faults = (more: object, slack = '') =>
    findReceivers({ ...settings, ...more }, new Map([['slack', slack]])).faults;
  t.match(faults({}), [/no receiver/]);
  t.match(faults({ emailTo: ['a@b'] }), [/--set smtp=/]);
  t.match(faults({ slack: 'secret:chat' }), [/create secret generic chat --from-literal=slack=URL/]);
  t.same(faults({ slack: 'secret:chat' }, 'hidden'), [
    'The key slack of the Secret kube-system/chat must be an http or https URL.',
  ]);
  t.same(faults({ slack: 'secret:chat' }, 'https://host/hidden\n'), []);
});

async function listen(server: net.Server): Promise<string> {
  await once(server.listen(0, '127.0.0.1').unref(), 'listening');
  return `127.0.0.1:${(server.address() as net.AddressInfo).port}`;
}

t.test('Alertmanager gets the times of its own clock if ours is ahead', async (t) => {
  const now = new Date(Date.now() - 600_000);
  const host = await listen(
    http.createServer(async (request, response) => {
      const [{ startsAt }] = (await json(request)) as [{ startsAt: string }];
      response.writeHead(new Date(startsAt) > now ? 400 : 200, { date: now.toUTCString() }).end();
    }),
  );
  const receiver = { kind: 'alertmanager', id: '', url: new URL(`http://${host}`) } as const;
  const notification = { site: 'edge', clusterId: 'c1', alerts: [{ ...alert, startsAt: Date.now() }] };
  t.equal(await send(receiver, notification, settings), null);
});

t.test('an e-mail greets with the domain of its sender', async (t) => {
  let greeting = '';
  const host = await listen(
    net.createServer((socket) => {
      socket.on('error', () => {}).write('220 ready\r\n');
      socket.once('data', (line) => {
        greeting = String(line);
        socket.end('421 closing\r\n');
      });
    }),
  );
  const receiver = { kind: 'smtp', id: '', url: new URL(`smtp://${host}`) } as const;
  const mail = { ...settings, emailTo: ['desk@example.net'], emailFrom: 'oslo@shops.example' };
  await send(receiver, { site: 'edge', clusterId: 'c1', alerts: [alert] }, mail);
  t.equal(greeting, 'EHLO shops.example\r\n');
});

t.test('a site of a fleet keeps the label by which routes match', async (t) => {
  const { labels } = postedAlert({ site: 'oslo', cluster: 'shop', clusterId: 'c1', alerts: [] }, alert);
  t.has(labels, { cluster: 'shop', site: 'oslo' });
});

t.test('a workflow of Teams gets a card with plain text', async (t) => {
  const { host, requests, answer } = await openReceiver(t);
  answer.code = 202;
  const path = '/workflows/1/triggers/manual/paths/invoke?sp=%2Ftriggers%2Fmanual%2Frun&sig=hidden';
  const body = ['edge', '<!channel> & "é"'].map((text) => ({
    type: 'RichTextBlock',
    inlines: [{ type: 'TextRun', text }],
  }));
  const attachments = [
    { contentType: 'application/vnd.microsoft.card.adaptive', content: { type: 'AdaptiveCard', body } },
  ];
  t.equal(await sendTo('teams', `http://${host}${path}`, 150), null);
  t.ok(JSON.stringify(requests.at(-1)).length < 28_000);
  t.has(requests.pop(), { url: path, body: { type: 'message', attachments } });
  await sendTo('webhook', `http://${host}${path}`);
  t.has(requests.pop(), { body: { version: '4', attachments } }, 'also as a webhook');
  answer.code = 401;
  t.match(await sendTo('teams', `http://${host}${path}`), /^(?!.*hidden).*anyone may trigger/);
  t.match(alerts.settings.teams.validate(`https://host${path}`), /^must be secret:teams/);
});

t.test('a mail server that takes no passwords is not reported as a wrong password', async (t) => {
  const host = await listen(
    net.createServer((socket) => {
      socket.on('error', () => {}).write('220 ready\r\n');
      socket.on('data', (line) =>
        socket.write(
          String(line).startsWith('EHLO')
            ? '250 ok\r\n'
            : '550 5.7.30 Basic authentication is not supported\r\n',
        ),
      );
    }),
  );
  const receiver = { kind: 'smtp', id: '', url: new URL(`smtp://${host}`) } as const;
  const mail = { ...settings, emailTo: ['desk@example.net'] };
  t.match(await send(receiver, { site: 'edge', clusterId: 'c1', alerts: [alert] }, mail), /Exchange Online/);
});
