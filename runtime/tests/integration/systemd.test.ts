/**
 * Tests the agent's messages to systemd. `systemd-notify` is replaced by a program that records its
 * arguments.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { askAgent } from '../../admin/client.ts';
import { until } from '../../testing/until.ts';
import { makeNodes, type TestNode } from './testing/test-cluster.ts';

t.setTimeout(240_000);

const standIn = path.join(import.meta.dirname, 'testing/bin');

/** The environment of an agent whose messages are written to the file `record`. */
function environmentOf(record: string): Record<string, string> {
  return {
    NOTIFY_SOCKET: '/run/not-used',
    WATCHDOG_USEC: '900000',
    NOTIFY_RECORD: record,
    PATH: `${standIn}:${process.env.PATH}`,
  };
}

t.test('the agent sends systemd its readiness, its status and watchdog notifications', async (t) => {
  const record = path.join(t.testdir({}), 'record');
  const [node] = (await makeNodes(t, { size: 1, expect: 1, environment: environmentOf(record) })) as [
    TestNode,
  ];
  node.start();
  const said = (pattern: RegExp): Promise<true> =>
    until(
      `the agent has told systemd ${pattern}`,
      async () => existsSync(record) && pattern.test(readFileSync(record, 'utf8')),
    );
  await said(/^--ready --pid=\d+$/m);
  await said(/^WATCHDOG=1$/m);
  await said(/^--pid=\d+ --status=leader of test, 1 of 1 nodes online$/m);
  await node.stop('SIGTERM');
  t.pass();
});

t.test(
  'if the core thread hangs on a slow machine, watchdog notifications continue for a while, and then stop',
  async (t) => {
    const directory = t.testdir({});
    const [record, hang] = [path.join(directory, 'record'), path.join(directory, 'hang')];
    const environment = {
      ...environmentOf(record),
      TRIVET_TEST_HANG: hang,
      NODE_OPTIONS: `--require=${path.join(import.meta.dirname, 'testing/hanging-core.cjs')}`,
    };
    const [node] = (await makeNodes(t, { size: 1, expect: 1, environment })) as [TestNode];
    node.start();
    await until('the agent answers', () => node.status());
    // With a watchdog timeout of less than a second, every machine counts as slow.
    t.match(node.output, /This machine is slow/);
    writeFileSync(hang, '');
    const limit = { timeoutMilliseconds: 1_000 };
    await until('the core hangs', () =>
      askAgent(node.socket, 'ping', {}, limit).then(
        () => false,
        (error: { code?: string }) => error.code === 'timeout',
      ),
    );
    const countReports = (): number => readFileSync(record, 'utf8').split('\n').length;
    const reportsWhenHung = countReports();
    await until(
      'the watchdog thread still reports that the agent is alive',
      async () => countReports() > reportsWhenHung,
    );
    const silentSeconds = 3;
    let [last, since] = [countReports(), performance.now()];
    await until(
      'systemd gets no more reports',
      async () => {
        if (countReports() !== last) [last, since] = [countReports(), performance.now()];
        return performance.now() - since > silentSeconds * 1000;
      },
      // The agent's patience grows with the time that it needed to start.
      200,
    );
    t.ok(node.running, 'the agent is still running, so systemd must restart it');
  },
);
