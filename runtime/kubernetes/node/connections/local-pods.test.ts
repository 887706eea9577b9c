import t from 'tap';
import { openCriClient } from '../engine/cri-client.ts';
import { cri } from '../engine/cri-messages.ts';
import { addressOfPod, type LocalPods, serveCommand, serveLog, servePortForward } from './local-pods.ts';

t.test('the previous log belongs to the run that the status names as the last one', async (t) => {
  const line = (text: string) => `2026-01-01T00:00:00Z stdout F ${text}\n`;
  const logs = t.testdir(
    Object.fromEntries([['d_p_u', { c: { '0.log': line('run0'), '1.log': line('run1') } }]]),
  );
  const state = cri.containerState.exited;
  const containers = [0, 1].map((attempt) => ({
    id: `run${attempt}`,
    state,
    metadata: { name: 'c', attempt },
  }));
  const engine = { listContainers: async () => ({ containers }) };
  const local = {
    engine,
    directories: { pods: logs, logs, kubelet: logs },
    nowMilliseconds: () => 0,
  } as unknown as LocalPods;
  const request = { query: new URLSearchParams('previous=True') } as Parameters<typeof serveLog>[2];
  for (const id of ['run0', 'run1']) {
    const lastState = { terminated: { exitCode: 1, containerID: `containerd://${id}` } };
    const status = { name: 'c', image: '', imageID: '', ready: false, restartCount: 1, lastState };
    const pod = {
      metadata: { namespace: 'd', name: 'p', uid: 'u' },
      spec: { containers: [{ name: 'c' }] },
      status: { containerStatuses: [status] },
    };
    const { body } = await serveLog(local, pod, request);
    const pieces: Uint8Array[] = [];
    if (typeof body === 'function')
      await body((bytes) => void pieces.push(bytes), new AbortController().signal);
    t.equal(Buffer.concat(pieces).toString(), `${id}\n`);
  }
});

t.test('while containerd does not answer, each request for a pod says so and what to do', async (t) => {
  const engine = openCriClient(`${t.testdir()}/absent.sock`);
  t.teardown(() => engine.close());
  const directories = { pods: '/none', logs: '/none', kubelet: '/none' };
  const local: LocalPods = { engine, directories, nowMilliseconds: () => 0 };
  const pod = { metadata: { namespace: 'd', name: 'p', uid: 'u' }, spec: { containers: [{ name: 'c' }] } };
  const request = { query: new URLSearchParams() } as Parameters<typeof serveLog>[2];
  const refusal = { reason: 'ServiceUnavailable', message: /cannot be reached .*try again.*"trivet status"/ };
  await t.rejects(serveLog(local, pod, request), refusal);
  await t.rejects(serveCommand(local, 'exec', pod, request), refusal);
  await t.rejects(servePortForward(local, pod, request), refusal);
  await t.rejects(addressOfPod(local, 'u'), refusal);
});
