import t from 'tap';
import { liveConfig } from './live-config.ts';
import { configSchema } from './schema.ts';

t.test('liveConfig applies new settings, except those that wait for the next start', async (t) => {
  const base = configSchema.parse({ cluster: { name: 'edge', secret: 'sixteen-characters' } });
  const atStart = { ...base, base, settings: { 'node.maxPods': 20, 'roles.voters': 5 } };
  t.equal(liveConfig(atStart).roles.voters, 5);
  const { node, roles, updates } = liveConfig(atStart, { 'node.maxPods': 30, 'updates.drainMinutes': 7 });
  t.strictSame([node.maxPods, roles.voters, updates.drainMinutes], [20, 3, 7]);
});
