/** Runs hooks with a real API server and a real container engine. */
import http from 'node:http';
import type { AddressInfo } from 'node:net';
import { setTimeout as pause } from 'node:timers/promises';
import t from 'tap';
import { until } from '../../../testing/until.ts';
import { whyNoContainers } from '../engine/testing/engine.ts';
import { openNode } from '../testing/open-node.ts';

t.setTimeout(180_000);

t.test('the agent runs hooks with a real containerd', { skip: whyNoContainers() }, async (t) => {
  const node = await openNode(t);
  const command = (text: string) => ({ exec: { command: ['sh', '-c', text] } });

  t.test('hooks run commands after the start of a container, and send requests before its end', async (t) => {
    const asked: string[] = [];
    const server = http.createServer(({ url = '' }, answer) => {
      asked.push(url);
      answer.end();
    });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    t.teardown(() => server.close());
    const { port } = server.address() as AddressInfo;
    await node.create('hooked', ['sh', '-c', 'trap "exit 0" TERM; while true; do sleep 0.1; done'], {
      terminationGracePeriodSeconds: 20,
      main: {
        lifecycle: {
          postStart: command('until [ -e /go ]; do sleep 0.1; done; touch /started'),
          preStop: { httpGet: { host: '127.0.0.1', port, path: '/bye' } },
        },
        readinessProbe: { ...command('test -e /started'), periodSeconds: 1, failureThreshold: 1 },
      },
    });
    await node.untilPhase('hooked', 'Running');
    t.match(await node.statusOf('hooked'), { containerStatuses: [{ ready: false, started: false }] });
    await node.inMain('hooked', 'touch /go');
    await node.untilMain('hooked', { ready: true, restartCount: 0 });
    await node.remove('hooked');
    await until('the pod is gone', () => node.isGone('hooked'), 10);
    t.same(asked, ['/bye']);
  });

  t.test('a container whose postStart hook fails starts again', async (t) => {
    await node.create('failing', ['sleep', '1000'], {
      main: { lifecycle: { postStart: command('echo no luck; exit 3') } },
    });
    await node.untilMain('failing', { restartCount: 1 });
    await t.resolves(node.untilEvent(/PostStartHook failed: .* code 3: no luck/));
  });

  t.test('the next agent repeats a postStart hook that has not ended, and no other', async (t) => {
    // The hook's first run never ends, and a third run would make the container unready.
    const postStart = command('mkdir /first && sleep 1000; mkdir /second || mkdir /third');
    const readinessProbe = {
      ...command('test -e /second -a ! -e /third'),
      periodSeconds: 1,
      timeoutSeconds: 20,
      failureThreshold: 1,
    };
    await node.create('interrupted', ['sleep', '1000'], {
      main: { lifecycle: { postStart }, readinessProbe },
    });
    await node.untilPhase('interrupted', 'Running');
    await until(
      'the hook has begun',
      async () => (await node.inMain('interrupted', 'ls -d /first')) === '/first',
    );
    node.restartAgent();
    await node.untilMain('interrupted', { ready: true, restartCount: 0 });
    node.restartAgent();
    await pause(4_000);
    t.equal(await node.inMain('interrupted', 'ls -d /second /third'), '/second');
    t.match(await node.statusOf('interrupted'), { containerStatuses: [{ ready: true, restartCount: 0 }] });
  });

  t.test('a later deletion shortens the grace period of a container that is ending', async (t) => {
    await node.create('slow', ['sh', '-c', 'trap "" TERM; while true; do sleep 1; done'], {
      terminationGracePeriodSeconds: 600,
      main: { lifecycle: { preStop: { sleep: { seconds: 500 } } } },
    });
    await node.untilPhase('slow', 'Running');
    await node.remove('slow');
    await until('the end has begun', async () => (await node.events()).includes('Stopping container main'));
    t.notOk(await node.isGone('slow'));
    await node.remove('slow', 1);
    await until('the pod is gone', () => node.isGone('slow'), 15);
  });
});
