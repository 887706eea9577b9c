import t from 'tap';
import type { NodeId } from '../raft/types.ts';
import { createInstance, InstanceGuard, instanceOf, serverNameOf } from './instances.ts';

const id = '00112233aabbccdd' as NodeId;

t.test('instanceOf reads the name of an instance from the server name in the handshake', async (t) => {
  const instance = createInstance();
  t.equal(instanceOf(serverNameOf(instance)), instance);
  for (const other of [null, false, undefined, '', 'example.net', 'run-xyz.trivet'] as const)
    t.equal(instanceOf(other), '');
});

t.test(
  'InstanceGuard refuses a second instance while the first is connected, and reports the addresses of both',
  async (t) => {
    let now = 0;
    const guard = new InstanceGuard(() => now);
    t.ok(guard.admit(id, 'a', '192.0.2.1'));
    t.ok(guard.admit(id, 'a', '192.0.2.1'), 'a second connection of the same instance is admitted');
    now = 2_900;
    t.notOk(guard.admit(id, 'b', '192.0.2.2'));
    t.match(guard.copies(), [{ id, address: /^192\.0\.2\.2$/, original: /^192\.0\.2\.1$/ }]);
    t.ok(guard.isCopy(id, 'b'));
    t.notOk(guard.isCopy(id, 'a'));
    guard.heard(id, 'a');
    guard.heard(id, 'b');
    now = 5_800;
    t.notOk(
      guard.admit(id, 'b', '192.0.2.2'),
      'the first instance still counts as connected after 2.9 seconds of silence',
    );
    now = 6_000;
    t.ok(
      guard.admit(id, 'b', '192.0.2.2'),
      'another instance is admitted when the first has been silent for three seconds',
    );
    now = 70_000;
    t.same(guard.copies(), [], 'a copy is forgotten a minute after it was last seen');
  },
);

t.test(
  'InstanceGuard admits a new instance at once when the connections of the old one have ended',
  async (t) => {
    const guard = new InstanceGuard(() => 0);
    guard.admit(id, 'a', '192.0.2.1');
    guard.admit(id, 'a', '192.0.2.1');
    guard.closed(id, 'a');
    t.notOk(guard.admit(id, 'b', '192.0.2.1'));
    guard.closed(id, 'a');
    t.ok(guard.admit(id, 'b', '192.0.2.1'));
    guard.closed(id, 'a');
    t.notOk(
      guard.admit(id, 'c', '192.0.2.1'),
      'closing a connection of the old instance later does not affect the new instance',
    );
  },
);
