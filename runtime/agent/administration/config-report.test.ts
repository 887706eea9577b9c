import { writeFileSync } from 'node:fs';
import path from 'node:path';
import t, { type Test } from 'tap';
import { encodeCollected } from '../../config/collect/collected.ts';
import { type ConfigPaths, loadConfig } from '../../config/load.ts';
import { memberFile, settingsFile } from '../../config/member-file.ts';
import { ConfigReporter, reportConfig } from './config-report.ts';

/** Creates the files of a member. `setCloud` sets the configuration that its cloud provides. */
function makeMember(t: Test) {
  const home = t.testdir({});
  const [image, collected] = [path.join(home, 'config.yaml'), path.join(home, 'platform.json')];
  const places: ConfigPaths = { image, bootPartition: null, collected, credentials: null };
  writeFileSync(image, JSON.stringify({ dataDirectory: home }));
  writeFileSync(memberFile(home), '{}');
  const setCloud = (text: string): void =>
    writeFileSync(collected, encodeCollected({ place: 'EC2', sight: { kind: 'text', text }, tags: null }));
  const setCluster = (settings: object): void => writeFileSync(settingsFile(home), JSON.stringify(settings));
  return { places, setCloud, setCluster };
}

function valueIn(report: ReturnType<typeof reportConfig>, key: string) {
  const found = report.values.find(({ path: at }) => at.join('.') === key);
  return [found?.value, found?.origin?.source ?? 'default'];
}

t.test(
  'reportConfig reports a replaced secret as a change, but ignores an added or removed secret',
  async (t) => {
    const { places, setCloud } = makeMember(t);
    const [withSecret, withoutSecret] = [
      'cluster: { name: edge, secret: 0123456789abcdef }',
      'cluster: { name: edge }',
    ];
    for (const [before, after] of [
      [withSecret, withoutSecret],
      [withoutSecret, withSecret],
    ] as const) {
      setCloud(before);
      const inForce = loadConfig(places);
      setCloud(after);
      t.equal(reportConfig(inForce, places).changed, false, after);
    }
    setCloud(withoutSecret);
    const inForce = loadConfig(places);
    setCloud('cluster: { name: edge, secret: 0123456789abcdef, weight: 1 }');
    t.equal(reportConfig(inForce, places).changed, true);
    setCloud(withSecret);
    const other = loadConfig(places);
    setCloud('cluster: { name: edge, secret: fedcba9876543210 }');
    t.equal(reportConfig(other, places).changed, true, 'a different secret is a change');
  },
);

t.test(
  'reportConfig shows only active settings: some take effect immediately, others at the next start',
  async (t) => {
    const { places, setCloud, setCluster } = makeMember(t);
    setCloud('cluster: { name: edge }');
    const inForce = loadConfig(places);
    setCluster({ 'roles.voters': 5 });
    const live = reportConfig(inForce, places);
    t.same([live.changed, valueIn(live, 'roles.voters')], [false, [5, 'cluster']]);
    setCluster({ 'roles.voters': 5, 'datastore.keepRevisions': 5_000 });
    const waits = reportConfig(inForce, places);
    t.equal(waits.changed, true);
    t.same(valueIn(waits, 'roles.voters'), [5, 'cluster']);
    t.same(valueIn(waits, 'datastore.keepRevisions'), [1_000_000, 'default']);
    const restarted = loadConfig(places);
    setCluster({});
    const unset = reportConfig(restarted, places);
    t.equal(unset.changed, true);
    t.same(valueIn(unset, 'roles.voters'), [3, 'default']);
    t.same(
      valueIn(unset, 'datastore.keepRevisions'),
      [5_000, 'cluster'],
      'the old value stays in force until the next start',
    );
  },
);

t.test('ConfigReporter warns as soon as a source has changed', async (t) => {
  const { places, setCloud, setCluster } = makeMember(t);
  setCloud('cluster: { name: edge }');
  const inForce = loadConfig(places);
  const reporter = new ConfigReporter(() => inForce, places);
  const changed = /the agent uses the new one from its next start on/;
  t.same(reporter.warnings(), []);
  setCloud('cluster: { name: edge, weight: 2 }');
  t.match(reporter.warnings(), [changed]);
  setCloud('cluster: { name: edge }');
  t.same(reporter.warnings(), []);
  setCluster({ 'datastore.keepRevisions': 5_000 });
  t.match(reporter.warnings(), [changed]);
  t.equal(reporter.warnings(), reporter.warnings(), 'unchanged sources are not parsed again');
});
