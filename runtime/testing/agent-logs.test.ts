import t from 'tap';
import { messageOf } from '../base/message-of.ts';
import { requireCleanLogs } from './agent-logs.ts';

t.test('requireCleanLogs finds this Node’s messages for mistakes in the code', async (t) => {
  const empty = JSON.parse('{}');
  for (const mistake of [async () => empty.a.b, async () => empty.a(), async () => [...empty]]) {
    const line = `warn: a controller has failed: ${await mistake().catch(messageOf)}`;
    t.throws(() => requireCleanLogs(['ready', line]), /unexpected exception: warn/);
  }
  t.doesNotThrow(() => requireCleanLogs(['warn: connect ECONNREFUSED']));
});
