import t from 'tap';
import { planPluginList } from './plugin-list.ts';

const own = { type: 'trivet', mtu: 1420 };
const mesh = { type: 'mesh-cni', kubeconfig: '/etc/cni/net.d/mesh' };
const listOf = (...plugins: object[]) => ({ name: 'trivet', plugins, cniVersion: '1.0.0' });

t.test('planPluginList keeps chained plugins', async (t) => {
  t.equal(planPluginList(JSON.stringify(listOf(own, mesh)), own), null);
  const outdated = JSON.stringify(listOf({ ...own, mtu: 1 }, mesh));
  t.same(JSON.parse(planPluginList(outdated, own) ?? ''), listOf(own, mesh));
});

t.test('planPluginList replaces a missing or damaged file', async (t) => {
  for (const before of [null, '', '{"plugins":[null]}', '[]'])
    t.same(JSON.parse(planPluginList(before, own) ?? ''), listOf(own));
});
