import t from 'tap';
import { authorityCommand, formatAuthority } from './ca.ts';
import { Input } from './words/command.ts';

t.test('formatAuthority shows whether a rotation is over, and which nodes it waits for', async (t) => {
  const authority = 'ab'.repeat(16);
  t.match(formatAuthority({ authority, waitingFor: null }), /the only CA in force/);
  t.match(formatAuthority({ authority, waitingFor: [] }), /will be removed soon/);
  t.match(
    formatAuthority({ authority, waitingFor: ['edge-1', 'edge-2'] }),
    /as soon as these nodes have a new certificate: edge-1, edge-2 \(switch on/,
  );
});

t.test('authorityCommand refuses an unknown action', async (t) => {
  await t.rejects(authorityCommand('/nowhere', new Input(['renew'], {})), /use status, rotate or retire/);
});
