import t, { type Test } from 'tap';
import { sentencesOf } from '../../base/problems/problem.ts';
import { fakeClock } from '../../testing/fake-clock.ts';
import { explainFailure } from './explain-failure.ts';
import { type Failure, failureIn } from './ssh-client.ts';
import { Tunnel, type TunnelOptions } from './tunnel.ts';

const refusedKey = failureIn('trivet-relay@127.0.0.1: Permission denied (publickey).\r\n');
const refusedListener = failureIn('Error: remote port forwarding failed for listen port 10000\r\n');
const dropped = failureIn('Connection closed by 127.0.0.1 port 40000\r\n');

/** The attempt after the listed ones stays connected. */
function openTunnel(t: Test, failures: Failure[]) {
  const [clock, stop, ports] = [fakeClock(), new AbortController(), [] as number[]];
  t.teardown(() => stop.abort());
  const relay = { host: 'relay', port: 22 };
  const options = { clock, signal: stop.signal, relay, listenerName: 'site/oslo', log: { info: () => {} } };
  const tunnel = new Tunnel(options as unknown as TunnelOptions, async ({ listener, onListening }) => {
    ports.push(listener.port);
    if (failures.length === 0) onListening();
    return failures.shift() ?? (await new Promise<never>(() => {}));
  });
  return { tunnel, clock, ports };
}

t.test('a machine passes over taken listeners without a pause', async (t) => {
  const { tunnel, clock, ports } = openTunnel(t, [refusedListener, refusedListener]);
  await clock.advance(0);
  t.strictSame([tunnel.isConnected, tunnel.failure, new Set(ports).size], [true, null, 3]);
});

t.test('many refused listeners are a failure, which ends with the next success', async (t) => {
  const { tunnel, clock } = openTunnel(t, Array(5).fill(refusedListener));
  await clock.advance(0);
  t.equal(tunnel.failure?.kind, 'listener');
  await clock.advance(2_000);
  t.equal(tunnel.failure, null);
});

t.test('dropped connections do not hide a refused key, and the pauses grow', async (t) => {
  const { tunnel, clock, ports } = openTunnel(t, [refusedKey, ...Array(100).fill(dropped)]);
  await clock.advance(600_000);
  t.equal(tunnel.failure?.kind, 'key');
  t.ok(ports.length > 10 && ports.length < 30, `${ports.length} attempts`);
});

t.test('a problem names the remedy, and no control character of the relay', async (t) => {
  const explain = (failure: Failure) =>
    sentencesOf(explainFailure(failure, { relay: 'relay:443', user: 'sites', isInFleet: true }));
  t.match(explain(refusedKey), /refuses the site’s key.*trivet fleet relay-keys.*account sites/);
  t.match(explain(dropped), /relay:443 has not finished \(Connection closed\)/);
  t.match(explain(failureIn('Received disconnect: \x1b[2J\n')), /\(Received disconnect: \?\[2J\)/);
});
