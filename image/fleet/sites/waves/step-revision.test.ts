import t, { type Test } from 'tap';
import { problemOf } from '../../../../runtime/base/problems/problem.ts';
import { Input } from '../../../../runtime/cli/words/command.ts';
import { makeReaderKey } from '../../../../runtime/components/fleet/format/keys.ts';
import { originOf } from '../../../../runtime/components/fleet/format/orders.ts';
import { type Report, sealReport } from '../../../../runtime/components/fleet/format/report.ts';
import { healthyReport } from '../../../../runtime/components/fleet/testing/reports.ts';
import { keyCommands } from '../../../cli/fleet-keys.ts';
import { writeFleet } from '../change-fleet.ts';
import { readFleet } from '../fleet-directory.ts';
import { openAccess } from '../order-files.ts';
import { openTeam } from '../testing/team.ts';
import { pauseRevision } from './pause-revision.ts';
import type { WavesRequest } from './step-revision.ts';
import { readRevisionProgress } from './stored-rollout.ts';

t.setTimeout(300_000);
const rules = { canaries: ['oslo'], waves: [100], soakMinutes: 0 };

/** Version 2 is published for the canary `oslo`, while `rome` has version 1. */
async function begin(t: Test) {
  const team = await openTeam(t);
  const { write, apply, received, server, keyIn, at } = team;
  const edit = (version: number) =>
    write({ 'fleet/all/settings.yaml': `updates: { drainMinutes: ${version} }` });
  const report = (site: string, outcome = 'passed', more: Partial<Report> = {}): void => {
    const { revision, readers } = received(site);
    const fields = {
      configuration: { revision, isApplied: outcome === 'passed' },
      releases: [{ origin: originOf(revision), outcome }],
      ...more,
    };
    server.files.set(
      `reports/${site}.report`,
      sealReport(healthyReport(site, fields), keyIn(`out/${site}`).signer, readers),
    );
  };
  /** Returns the state, and each site's version. */
  const step = async (waves: Partial<WavesRequest> = {}, force = false) => {
    const { stored } = (await apply({ force, waves: { action: 'step', rules: {}, ...waves } })).step;
    return [
      stored?.rollout.state,
      ...['oslo', 'rome'].map((site) => received(site).settings['updates.drainMinutes']),
    ].join(' ');
  };
  edit(1);
  await apply();
  for (const site of ['oslo', 'rome']) report(site);
  edit(2);
  t.equal(await step({ rules }), 'running 2 1');
  return { ...team, edit, report, step, access: await openAccess(at('fleet'), await readFleet(at('fleet'))) };
}

t.test('a revision reaches the next wave only when the earlier one is healthy', async (t) => {
  const { step, report, access, received } = await begin(t);
  t.equal(await step({}, true), 'running 2 1');
  t.has(await readRevisionProgress(access.bucket), { wave: 1, waves: 2, published: 1, sites: 2 });
  report('oslo', 'trial');
  const readers = [...access.fleet.readers, makeReaderKey().publicKey];
  writeFleet(access.directory, { ...access.fleet, readers });
  t.equal(await step(), 'running 2 1');
  t.strictSame(received('rome').readers, readers, 'readers do not wait');
  report('oslo');
  await pauseRevision(access, () => {});
  t.equal(await step(), 'paused 2 1');
  t.equal(await step({ action: 'resume' }), 'running 2 1');
  t.equal(await step({ rules }), 'running 2 2');
  report('rome');
  t.equal(await step(), 'done 2 2');
  t.equal(await readRevisionProgress(access.bucket), null);
});

t.test('an undone or breaking revision pauses, and no later apply bypasses that', async (t) => {
  const { step, report, edit, server, access } = await begin(t);
  report('oslo', 'undone');
  t.equal(await step(), 'paused 2 1');
  edit(3);
  await t.rejects(step({}, true), /is paused, and your files differ.*--restart/);
  t.equal(await step({ action: 'restart', rules }), 'running 3 1');
  report('oslo', 'passed', {
    problems: [problemOf('ApplicationDown', 'Deployment shop/till', 'It is down.')],
  });
  t.equal(await step(), 'paused 3 1');
  server.files.delete('orders/_rollout.configuration');
  await t.rejects(step(), /is lost/);
  edit(1);
  t.equal(await step({ action: 'allAtOnce' }), ' 1 1');
  t.equal(await readRevisionProgress(access.bucket), null);
  edit(4);
  t.equal(await step(), ' 4 4');
});

t.test('a rollout outlasts a change of the fleet’s key', async (t) => {
  const { apply, at } = await begin(t);
  await keyCommands.rotate(new Input([], { fleet: at('fleet'), force: true }), ['fleet-key']);
  t.has([...(await apply()).step.held], [{ site: { name: 'rome' } }]);
});
