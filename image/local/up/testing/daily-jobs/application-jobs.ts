/** The jobs of docs/fleet-applications.md, fleet-applications.md#container-images and fleet-debugging.md. */
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import type { Test } from 'tap';
import {
  manifestsFile,
  recipeOrigin,
} from '../../../../../runtime/components/manifests/read/manifest-list.ts';
import { until } from '../../../../../runtime/testing/until.ts';
import type { Shops } from './open-shops.ts';
import { addTill, logOf, podsOf, untilApplied } from './till.ts';

export async function giveValues(t: Test, { ada, bob, oslo, rome }: Shops): Promise<void> {
  const encrypt = (file: string, text: string, options = '') => {
    ada.write({ [file]: text });
    ada.shell(`sops encrypt --age ${ada.ageRecipient},${bob.ageRecipient} ${options} --in-place ${file}`);
  };
  encrypt(
    'fleet/all/till-secret.yaml',
    'apiVersion: v1\nkind: Secret\nmetadata: { name: till, namespace: shop }\nstringData: { PASSWORD: sesame }',
    "--encrypted-regex '^(data|stringData)$'",
  );
  encrypt('fleet/sites/oslo/values.secret.yaml', 'pin: pin-of-oslo');
  encrypt('fleet/sites/rome/values.secret.yaml', 'pin: pin-of-rome');
  await addTill(ada, 1);
  t.match(await ada.change('fleet apply'), /\+ image \S*till:1.*for 2 of 2 sites/s);
  t.notMatch(ada.shell('git log --patch'), /sesame|pin-of|PRIVATE KEY/);

  bob.pull();
  rmSync(bob.at('fleet/all/till-secret.yaml'));
  t.match(await bob.run('fleet apply', 1), /Secret \S*till.*--allow-removal/s);
  bob.shell('git restore fleet');
  t.match(await bob.run('fleet published rome'), /Da Luca/);

  await untilApplied(ada);
  t.equal(await logOf(oslo), `till 1, Kari's "Kiosk": $(PIN), sesame, pin-of-oslo`);
  t.equal(await logOf(rome), 'till 1, Da Luca, sesame, pin-of-rome');
  encrypt('fleet/sites/oslo/values.secret.yaml', 'pin: new-pin');
  t.match(await ada.change('fleet apply'), /for 1 of 2 sites/);
  await untilApplied(ada);
  t.match(await logOf(oslo), /^till 1, .*new-pin$/, 'a changed Secret replaces the pod');
}

export async function releaseInWaves(t: Test, { ada, bob, oslo, rome }: Shops): Promise<void> {
  await addTill(bob, 2);
  t.match(
    await bob.change('fleet apply --canary oslo --waves 100 --soak 0'),
    /for 1 of 2 sites.*wave 1 of 2/s,
  );
  t.match(await ada.run('fleet apply', 1), /outdated: bob has published/);
  ada.pull();
  await untilApplied(ada);
  t.match([await logOf(oslo), await logOf(rome)], [/^till 2,/, /^till 1,/]);
  t.match(await ada.run('fleet status --application till'), /oslo .*till:2.*\nrome .*till:1/);
  t.match(await ada.change('fleet apply'), /^rome\n.*wave 2 of 2/s);
  await untilApplied(ada);
  t.match(await logOf(rome), /^till 2,/);
  t.match(await ada.change('fleet apply'), /is done/);
}

export async function undoManifests(t: Test, { bob, oslo, rome }: Shops): Promise<void> {
  const before = await podsOf(rome);
  await addTill(bob, 3, { isBroken: true });
  await bob.change('fleet apply --canary oslo --waves 100 --soak 0');
  await bob.untilReport('oslo', ({ releases }) => releases?.some(({ outcome }) => outcome === 'undone'), 180);
  t.match(await bob.change('fleet apply', 1), /paused.*Rolled back: oslo/s);
  t.match(await bob.run('fleet show oslo'), /was rolled back/);
  t.match(await logOf(oslo), /^till 2,/m);
  t.equal(await podsOf(rome), before, 'the bad release has not left its canary');

  bob.shell('git restore --source $(git rev-list HEAD fleet/all/till.yaml | tail -1) fleet/all');
  t.match(await bob.change('fleet apply --all-at-once'), /for 2 of 2 sites/);
  await untilApplied(bob);
  t.match([await logOf(oslo), await logOf(rome)], [/^till 1,/, /^till 1,/]);
}

/** A local node has no slots. It restarts with other manifests in its system, as after an update. */
export async function undoImage(t: Test, { bob, oslo }: Shops): Promise<void> {
  const file = path.join(oslo.paths.system, manifestsFile);
  const next = readFileSync(file, 'utf8').replace('system-1', 'system-2');
  const value = () => oslo.kubectl(['get', 'configmap', 'system', '-o', 'jsonpath={.data.value}']);
  const untilOutcome = (wanted: string) =>
    bob.untilReport(
      'oslo',
      ({ releases }) =>
        releases?.some(({ origin, outcome }) => origin === recipeOrigin(file) && outcome === wanted),
      180,
    );
  await oslo.nodes[0]!.stop();
  // The file may be a hard link into the cache.
  rmSync(file);
  writeFileSync(file, next);
  await oslo.nodes[0]!.start();
  await untilOutcome('passed');
  t.equal(await value(), 'system-2');
  t.match(await bob.run('fleet request oslo rollback --wait'), /is undoing the release of the recipe/);
  await untilOutcome('undone');
  t.equal(await value(), 'system-1');
  t.match(await bob.run('fleet request oslo pin 1.4 --wait'), /no version above 1\.4/);
  t.match(await bob.run('fleet request oslo update --wait --stay 0', 1), /no source of updates/);
  await bob.untilReport('oslo', ({ updates }) => updates?.pin === '1.4');
}

export async function debugBehindNat(t: Test, { ada, bob, rome }: Shops): Promise<void> {
  const [pods, log] = await Promise.all([
    ada.run('fleet get rome pods -n shop'),
    bob.run('fleet logs rome deploy/till -n shop'),
  ]);
  const [, pod = ''] = /^(till-\S+) +1\/1 +Running/m.exec(pods) ?? [];
  t.not(pod, '', 'both users get their answers');
  t.match(log, /^till \d, Da Luca/);
  t.match(
    await bob.run('fleet describe rome deploy/till -n shop'),
    new RegExp(`kind: Deployment.*${pod}.*Scaled up`, 's'),
  );
  t.match(await bob.run('fleet get rome secret till -n shop -o yaml'), /PASSWORD: \(hidden\)/);
  t.match(await bob.run('fleet restart rome deploy/till -n shop --stay 0'), /is replacing its pods/);
  await rome.kubectl(['rollout', 'status', '-n', 'shop', 'deploy/till']);
  await until(
    'the old pod is gone',
    async () => !(await rome.kubectl(['get', 'pods', '-n', 'shop'])).includes(pod),
  );
  await ada.untilReport(
    'rome',
    ({ request }) => request?.action === 'restart-workload' && request.state === 'done',
  );
  t.match(
    await ada.run('fleet requests rome'),
    /bob +node-1 +restart-workload deploy\/till.*owner\/ada +node-1 +get pods/s,
  );
}
