import { mkdtempSync, readFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { manifestsFile } from '../../../runtime/components/manifests/read/manifest-list.ts';
import { imagesDirectory } from '../../builder/containers/make-images.ts';
import { placeText } from '../../builder/root/place.ts';
import { exchangeFiles, listImageFolders, planLiveChange } from './live-change.ts';
import { stalePodsIn } from './stale-pods.ts';
import { explainRestart } from './update-cluster.ts';

const directory = t.testdir();
const named = (tag: number): string => `trivet.local/web:${tag}`;

async function systemOf(tag: number, more: object = {}, program = 'same'): Promise<string> {
  const system = mkdtempSync(path.join(directory, 'system-'));
  await placeText(
    system,
    `${imagesDirectory}/web/image.json`,
    JSON.stringify({ reference: named(tag), ...more }),
  );
  await placeText(system, manifestsFile, String(tag));
  await placeText(system, 'usr/bin/program', program);
  return system;
}

t.test('planLiveChange needs no restart for images and manifests', async (t) => {
  const system = await systemOf(1);
  t.match(planLiveChange(system, await systemOf(1, { digest: 'new' })), { replaced: [{ name: named(1) }] });
  t.equal(planLiveChange(system, await systemOf(1, {}, 'other')), null, 'another program');
});

t.test('a changed image takes over the plain tag, and its predecessor keeps its content tag', async (t) => {
  const version = (content: string) => systemOf(1, { aliases: [`${named(1)}-${content}`] });
  const system = await version('a');
  const change = async (content: string) => {
    const next = await version(content);
    const plan = planLiveChange(system, next)!;
    exchangeFiles({ system, next }, plan, [named(1)]);
    const folders = listImageFolders(system).map(
      ({ names, isEarlier }) => `${names[1]?.at(-1)} ${isEarlier}`,
    );
    return [plan.changedNames, folders.sort()];
  };
  t.strictSame(await change('b'), [[named(1)], ['a true', 'b false']]);
  t.strictSame(await change('a'), [[named(1)], ['a false', 'b true']]);
  t.strictSame(await change('a'), [[], ['a false']]);
});

t.test('explainRestart names what has changed', async (t) => {
  const running = { system: await systemOf(1), settings: { node: { name: 'a' } } };
  const next = { ...running, system: await systemOf(1) };
  t.match(explainRestart(running, next), 'a Job or a pod without a controller');
  t.equal(
    explainRestart(running, { ...next, settings: { node: { name: 'b' } } }),
    'the setting node.name has changed',
  );
  for (const { system } of [running, next])
    await placeText(system, 'usr/share/factory/etc/os-release', system);
  t.match(explainRestart(running, next), /^the recipe’s "version" has changed/);
});

t.test('exchangeFiles keeps the images of the last version, and older ones that are wanted', async (t) => {
  const system = await systemOf(1);
  for (const tag of [2, 3, 4]) {
    const next = await systemOf(tag);
    exchangeFiles({ system, next }, planLiveChange(system, next)!, [named(1)]);
  }
  t.strictSame(
    listImageFolders(system)
      .map(({ name }) => name)
      .sort(),
    [1, 3, 4].map(named),
  );
  t.equal(readFileSync(path.join(system, manifestsFile), 'utf8'), '4');
});

t.test('stalePodsIn finds the unfinished pods of an image, and whether they would return', async (t) => {
  const pod = (tag: number, kind: string, phase = 'Running') => ({
    metadata: { ownerReferences: [{ apiVersion: 'v1', kind, name: 'a', uid: 'a' }] },
    spec: { nodeName: 'node-1', containers: [], initContainers: [{ name: 'a', image: named(tag) }] },
    status: { phase },
  });
  const items = [pod(1, 'ReplicaSet'), pod(2, 'ReplicaSet'), pod(1, 'Job'), pod(1, 'Job', 'Succeeded')];
  t.strictSame(
    stalePodsIn(items, [named(1)]).map((one) => one.isReplaceable),
    [true, false],
  );
});
