import { Buffer } from 'node:buffer';
import { once } from 'node:events';
import t, { type Test } from 'tap';
import { until } from '../../../testing/until.ts';
import type { ContainerEvent, ContainerNews } from './cri-client.ts';
import { openCriClient } from './cri-client.ts';
import { cri } from './cri-messages.ts';
import { type Engine, isExited, readLog, startEngine, startPod, whyNoContainers } from './testing/engine.ts';

t.test('if containerd does not run, the error is "unavailable" and names the call', async (t) => {
  const client = openCriClient('/nowhere/containerd.sock');
  t.teardown(() => client.close());
  await t.rejects(client.version({}), { code: 'unavailable', message: /containerd, Version: .*nowhere/ });
});

t.test('openCriClient works with a real containerd', { skip: whyNoContainers() }, async (t) => {
  const engine = await startEngine();
  t.teardown(() => engine.close());
  const { client, containerd } = engine;

  t.test('a container from a preloaded image writes a log, runs commands and ends', async (t) => {
    const command = [
      'sh',
      '-c',
      'echo started; until [ -e /end ]; do sleep 0.1; done; echo problem >&2; exit 7',
    ];
    const pod = await startPod(engine, 'logs', { command });
    await until('the container writes', () => readLog(pod.log) === 'started');
    const result = await client.execSync({
      containerId: pod.container,
      cmd: ['sh', '-c', 'echo $PATH; exit 3'],
    });
    t.match(result, { exitCode: 3 });
    t.equal(Buffer.from(result.stdout).toString(), '/bin\n');
    await client.execSync({ containerId: pod.container, cmd: ['touch', '/end'] });
    await until('the container ends', () => isExited(engine, pod.container));
    const { status } = await client.containerStatus({ containerId: pod.container });
    t.match(status, { exitCode: 7, reason: 'Error', metadata: { name: 'main', attempt: 0 } });
    t.ok(status!.finishedAt > status!.startedAt, 'times are numbers');
    t.equal(readLog(pod.log), 'started\nproblem');
    await client.stopPodSandbox({ podSandboxId: pod.sandbox });
    await client.removePodSandbox({ podSandboxId: pod.sandbox });
    t.same((await client.listContainers({ filter: { podSandboxId: pod.sandbox } })).containers, []);
  });

  t.test('finishStarts waits for a start, and leaves the next container unstarted', async (t) => {
    const leaving = openCriClient(containerd.socket);
    t.teardown(() => leaving.close());
    const stateOf = async (containerId: string) =>
      (await client.containerStatus({ containerId })).status?.state;
    const created = { ...engine, client: { ...client, startContainer: async () => ({}) } };
    const [first, second] = [await startPod(created, 'in-time'), await startPod(created, 'too-late')];
    const start = leaving.startContainer({ containerId: first.container });
    await leaving.finishStarts();
    t.equal(await stateOf(first.container), cri.containerState.running);
    await start;
    await t.rejects(leaving.startContainer({ containerId: second.container }), { code: 'unavailable' });
    t.equal(await stateOf(second.container), cri.containerState.created);
  });

  t.test('a container starts although its shim does not answer for some seconds', async (t) => {
    // The private host has its own processes, so this stops only the shims of this test.
    const stall =
      'shims=$(grep -ls ^containerd-shim /proc/[0-9]*/comm | cut -d/ -f3); ' +
      'kill -STOP $shims && echo stopped; sleep 4; kill -CONT $shims';
    const createContainer: typeof client.createContainer = async (request) => {
      await once(containerd.host.spawn('/bin/sh', ['-c', stall]).stdout!, 'data');
      return client.createContainer(request);
    };
    const pod = await startPod({ ...engine, client: { ...client, createContainer } }, 'stalled');
    const { status } = await client.containerStatus({ containerId: pod.container });
    t.equal(status?.state, cri.containerState.running);
  });

  t.test('a command that takes too long is ended', async (t) => {
    const pod = await startPod(engine, 'slow');
    const slow = client.execSync({ containerId: pod.container, cmd: ['sleep', '1000'], timeout: 1 });
    await t.rejects(slow, { code: 'deadlineExceeded' });
  });

  t.test('the errors for a missing program and a missing image say what is missing', async (t) => {
    const events = collectEvents(t, engine);
    const start = startPod(engine, 'no-program', { command: ['/missing'] });
    await t.rejects(start, { code: 'unknown', message: /\/missing.*No such file/ });
    const { containers } = await client.listContainers({
      filter: { state: { state: cri.containerState.exited } },
    });
    const { status } = await client.containerStatus({ containerId: containers[0]!.id });
    t.match(status, { exitCode: 128, reason: 'StartError', message: /No such file/ });
    await t.rejects(startPod(engine, 'no-image', { image: 'trivet.local/missing:1' }), { code: 'notFound' });
    t.equal((await client.imageStatus({ image: { image: 'trivet.local/missing:1' } })).image, null);
    t.equal(events.interruptions, 1);
  });

  t.test(
    'pods keep running when containerd is killed, and containerNews reports the interruption',
    async (t) => {
      const events = collectEvents(t, engine);
      const pod = await startPod(engine, 'survivor');
      const typesOf = (): readonly number[] =>
        events.events
          .filter((event) => event.containerId === pod.container)
          .map((event) => event.containerEventType);
      await until('the events of the start arrive', () => typesOf().includes(cri.containerEvent.started));
      const startedAt = (await client.containerStatus({ containerId: pod.container })).status!.startedAt;

      await containerd.kill();
      await t.rejects(client.version({}), { code: 'unavailable' });
      const before = events.interruptions;
      await containerd.start();
      // containerd accepts connections before it serves events, and each refusal is one more interruption.
      await until('the interruption is reported', () => events.interruptions > before);
      const { status } = await client.containerStatus({ containerId: pod.container });
      t.match(status, { state: cri.containerState.running, startedAt });

      await client.stopContainer({ containerId: pod.container, timeout: 0 });
      await until('the event of the end arrives', () => typesOf().includes(cri.containerEvent.stopped));
      const last = events.events.findLast((event) => event.containerId === pod.container);
      t.match(last, {
        podSandboxStatus: { metadata: { name: 'survivor' } },
        containersStatuses: [{ exitCode: 137 }],
      });
    },
  );
});

interface Collected {
  readonly events: ContainerEvent[];
  interruptions: number;
}

/** Collects containerd's events until the test ends. */
function collectEvents(t: Test, { client }: Engine): Collected {
  const collected: Collected = { events: [], interruptions: 0 };
  const ending = new AbortController();
  const follow = async (news: AsyncIterable<ContainerNews>): Promise<void> => {
    for await (const one of news) {
      if (one.kind === 'event') collected.events.push(one.event);
      else collected.interruptions += 1;
    }
  };
  const followed = follow(client.containerNews(ending.signal));
  t.teardown(async () => {
    ending.abort();
    await followed;
  });
  return collected;
}
