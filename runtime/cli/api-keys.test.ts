import t from 'tap';
import { apiKeysCommand, formatApiKeys } from './api-keys.ts';
import { Input } from './words/command.ts';

t.test('formatApiKeys shows which key is in force, and which nodes lack a new one', async (t) => {
  const answer = { secrets: '0a1b2c3d', earlier: 2 };
  t.match(
    formatApiKeys({ ...answer, waitingFor: null }),
    /with 0a1b2c3d; 2 earlier keys are kept\nthis key is in force/,
  );
  t.match(formatApiKeys({ ...answer, waitingFor: [] }), /will replace this one soon/);
  t.match(
    formatApiKeys({ ...answer, waitingFor: ['edge-1', 'edge-2'] }),
    /not used yet, because these nodes do not know it: edge-1, edge-2 \(/,
  );
});

t.test('apiKeysCommand refuses an unknown action', async (t) => {
  await t.rejects(apiKeysCommand('/nowhere', new Input(['renew'], {})), /use status, rotate or retire/);
});
