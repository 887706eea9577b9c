import { rmSync } from 'node:fs';
import t, { type Test } from 'tap';
import { resources } from '../../client/object-ref.ts';
import { openCsi } from './testing/open-csi.ts';

t.setTimeout(120_000);
const disk = {
  metadata: { name: 'pv' },
  spec: { accessModes: ['ReadWriteOnce'], csi: { driver: 'disk', volumeHandle: 'h', fsType: 'ext4' } },
};
const listed = ['kubernetes.io/csi/disk^h'];
const nodeOf = (name: string) => ({ ...resources.nodes, namespace: '', name });

async function openTwoNodes(t: Test) {
  const csi = await openCsi(t);
  await csi.create(resources.nodes, 'Node', 'n2', {});
  return {
    ...csi,
    listOnOther: (volumesInUse: readonly string[]) =>
      csi.api.patch(
        { ...nodeOf('n2'), subresource: 'status' },
        { kind: 'merge', body: { status: { volumesInUse } } },
      ),
    refusal: () => csi.failureOf(csi.provide('a', disk).then(() => Promise.reject(new Error('two mounts')))),
  };
}

t.test('a node steps back if another one takes a free disk at the same moment', async (t) => {
  const { api, driver, provide, listOnOther, refusal } = await openTwoNodes(t);
  const { list } = api;
  const listThenLose = async (...asked: Parameters<typeof list>) => {
    const answer = await list(...asked);
    if (asked[0].resource === 'nodes') {
      Object.assign(api, { list });
      await listOnOther(listed);
    }
    return answer;
  };
  Object.assign(api, { list: listThenLose });
  t.match(await refusal(), /n2 has not unmounted/);
  t.strictSame([driver.calls, (await api.get(nodeOf('n1'))).status?.volumesInUse ?? []], [[], []]);
  await listOnOther([]);
  await t.resolves(provide('a', disk));
});

t.test('a node does not mount a disk again that another one took during its power cut', async (t) => {
  const { provide, mounts, at, restartAgent, driver, startDriver, listOnOther, refusal } =
    await openTwoNodes(t);
  await provide('a', disk);
  await listOnOther(listed);
  driver.close();
  mounts.clear();
  rmSync(at('marks'), { recursive: true });
  restartAgent();
  const restarted = await startDriver();
  t.match(await refusal(), /n2 has not unmounted/);
  t.strictSame(restarted.calls, []);
  await listOnOther([]);
  await provide('a', disk);
  await listOnOther(listed);
  restarted.close();
  const next = await startDriver();
  await provide('a', disk);
  t.strictSame(next.calls, ['Stage', 'Publish'], 'the outdated list of another node stops no repair');
});
