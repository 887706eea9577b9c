import t, { type Test } from 'tap';
import { fakeClock } from '../../../testing/fake-clock.ts';
import type { Container } from '../../api/schemas/generated/types/api-core-v1.ts';
import type { CriClient } from '../engine/cri-client.ts';
import type { ObservedContainer } from '../plan/observed.ts';
import { Probes } from './run-probes.ts';

/**
 * Probes a program that needs `startSeconds` to start, for 35 seconds. Returns each command with its second.
 */
async function probe(t: Test, container: Omit<Container, 'name'>, startSeconds: number, frozenSeconds = 0) {
  const clock = fakeClock();
  const beganMilliseconds = clock.now();
  const asked: string[] = [];
  const execSync = async ({ cmd }: { readonly cmd: readonly string[] }) => {
    const seconds = (clock.now() - beganMilliseconds) / 1000;
    asked.push(`${cmd} ${seconds}`);
    return { exitCode: seconds < startSeconds ? 1 : 0, stdout: Buffer.of(), stderr: Buffer.of() };
  };
  const ending = new AbortController();
  t.teardown(() => ending.abort());
  const engine = { execSync } as unknown as CriClient;
  const freezer = {
    wasFrozenSince: (_uid: string, at: number) => at < beganMilliseconds + frozenSeconds * 1000,
  };
  const probes = new Probes({
    engine,
    freezer,
    clock,
    tell: () => {},
    onChange: () => {},
    signal: ending.signal,
  });
  const run = {
    id: 'c',
    name: 'c',
    state: 'running',
    startedMs: clock.wallNow(),
  } as ObservedContainer;
  const follow = () =>
    probes.follow({ spec: { containers: [{ name: 'c', ...container }] } }, [run], () => '');
  follow();
  await clock.advance(35_000);
  return { asked, results: follow().get('c') };
}

t.test(
  'a startup probe allows its whole time, and delays count from the start of the container',
  async (t) => {
    const startupProbe = { exec: { command: ['start'] }, failureThreshold: 2 };
    const readinessProbe = { exec: { command: ['$(WORD)'] }, initialDelaySeconds: 28 };
    const env = [{ name: 'WORD', value: 'ready' }];
    t.same(await probe(t, { startupProbe, readinessProbe, env }, 15), {
      asked: ['start 0', 'start 10', 'start 20', 'ready 28'],
      results: { started: true, alive: true, ready: true },
    });
  },
);

t.test('a failed liveness probe is final, and one that cannot run changes nothing', async (t) => {
  const failing = { exec: { command: ['live'] }, failureThreshold: 1 };
  t.equal((await probe(t, { livenessProbe: failing }, 15)).results?.alive, false);
  const misnamed = { tcpSocket: { port: 'missing' }, failureThreshold: 1 };
  t.equal((await probe(t, { livenessProbe: misnamed }, 0)).results?.alive, true);
});

t.test('a pod that is frozen for a backup is not probed', async (t) => {
  const livenessProbe = { exec: { command: ['live'] }, failureThreshold: 1 };
  t.match(await probe(t, { livenessProbe }, 15, 15), { asked: ['live 20'], results: { alive: true } });
});
