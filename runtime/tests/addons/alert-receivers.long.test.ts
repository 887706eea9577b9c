/** Sends alerts to Debian's Alertmanager, and to the mail server of msmtp. */
import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import t, { type Test } from 'tap';
import { debianPrograms } from '../../../image/builder/packages/testing/debian-programs.ts';
import { problemOf } from '../../base/problems/problem.ts';
import { type Alert, alertOf } from '../../components/alerts/alert.ts';
import { webhookMessage } from '../../components/alerts/messages.ts';
import type { Receiver } from '../../components/alerts/receivers.ts';
import { send } from '../../components/alerts/send.ts';
import { openReceiver } from '../../components/alerts/testing/receiver.ts';
import { freePorts } from '../../testing/free-ports.ts';
import { until } from '../../testing/until.ts';

t.setTimeout(600_000);

const firing = alertOf(
  problemOf('MachineOffline', 'a', {
    title: 'a is offline.\r\nBcc: x@example.net',
    advice: 'Check it.',
    command: 'trivet status',
    nodes: ['a'],
  }),
  Date.now() - 60_000,
);
const about = (alert: Alert) => ({ site: 'edge', clusterId: 'c1', alerts: [alert] });
const sendTo = (kind: Receiver['kind'], url: string, alert = firing) =>
  send({ kind, id: kind, url: new URL(url) }, about(alert), {
    ca: '',
    emailFrom: '',
    emailTo: ['ops@example.net'],
  });

function start(t: Test, [program = '', ...words]: readonly string[]): void {
  const child = spawn(program, words, { cwd: t.testdirName, stdio: 'ignore' });
  t.teardown(() => void child.kill('SIGKILL'));
}

t.test('Alertmanager takes an alert, and its own webhook message equals ours', async (t) => {
  const program = await debianPrograms('prometheus-alertmanager');
  const { host, requests } = await openReceiver(t);
  const route = {
    receiver: 'trivet',
    group_by: ['cluster', 'cluster_id'],
    group_wait: '0s',
    group_interval: '1s',
  };
  t.testdir({
    'config.yml': JSON.stringify({
      route,
      receivers: [{ name: 'trivet', webhook_configs: [{ url: `http://${host}/` }] }],
    }),
  });
  const address = `127.0.0.1:${await freePorts(1)}`;
  start(t, [
    // Debian's build reads its templates from a fixed path.

    'unshare',
    '-rm',
    'sh',
    '-c',
    'mount --bind "$0" /usr/share && exec "$@"',
    program('usr/share').at(-1)!,
    ...program('usr/bin/prometheus-alertmanager'),
    '--config.file=config.yml',
    '--storage.path=.',
    '--cluster.listen-address=',
    `--web.listen-address=${address}`,
  ]);
  const comparable = (message: unknown): unknown =>
    JSON.parse(JSON.stringify(message), (key, value) =>
      /^(fingerprint|groupKey|externalURL)$/.test(key) ? typeof value : value,
    );
  for (const alert of [firing, { ...firing, endsAt: firing.startsAt + 30_000 }]) {
    await until(
      'it is accepted',
      async () => (await sendTo('alertmanager', `http://${address}`, alert)) === null,
    );
    const { body } = await until('it is passed on', () => requests.shift());
    t.strictSame(comparable(webhookMessage(about(alert))), comparable(body));
  }
});

t.test('a mail server takes an alert, and gets no password without TLS', async (t) => {
  const program = await debianPrograms('msmtp-mta');
  const [port] = await freePorts(1);
  const file = `${t.testdir()}/mail`;
  start(t, [
    ...program('usr/bin/msmtpd'),
    '--interface=127.0.0.1',
    `--port=${port}`,
    '--command=cat >mail; :',
  ]);
  await until('it is accepted', async () => (await sendTo('smtp', `smtp://127.0.0.1:${port}`)) === null);
  const [headers, body] = readFileSync(file, 'utf8').split(/\n\r?\n/);
  t.match(headers, /^Subject: \[edge\] a is offline\. Bcc/m);
  t.notMatch(headers, /^Bcc/m);
  t.match(body, 'Command: trivet status');
  t.match(await sendTo('smtp', `smtp://me:hidden@127.0.0.1:${port}`), /^(?!.*hidden).*offers TLS/);
});
