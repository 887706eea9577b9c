import path from 'node:path';
import t, { type Test } from 'tap';
import { reportStart } from './collect.ts';
import { commonMachine, simulatedClouds, writeDmi } from './testing/simulated-clouds.ts';
import { startWireServer, type WireServerOptions } from './testing/wire-server.ts';

async function start(t: Test, options: WireServerOptions = {}) {
  const server = await startWireServer(options);
  t.teardown(() => server.close());
  const directory = t.testdir({});
  writeDmi(directory, simulatedClouds.azure.firmware[0]);
  const places = {
    dmi: directory,
    labels: path.join(directory, 'none'),
    mountPoint: path.join(directory, 'mount'),
    metadataBase: 'http://127.0.0.1:9',
    azureWireBase: server.base,
  };
  return { places, reports: server.reports };
}

t.test(
  'reportStart repeats the names from the goal state in its report, and retries until Azure accepts it',
  async (t) => {
    const { places, reports } = await start(t, { refusals: 1 });
    t.equal(await reportStart(places, 10_000), null);
    t.equal(reports.length, 1);
    t.match(reports[0], '<GoalStateIncarnation>3</GoalStateIncarnation>');
    t.match(reports[0], '<ContainerId>7b324f53-983a-43bc-b919-1775d6077608</ContainerId>');
    t.match(reports[0], '<InstanceId>fbb84507-46cd-4f4e-bd78-a2edaa9d059b._one</InstanceId>');
    t.match(reports[0], '<State>Ready</State>');
  },
);

t.test('reportStart returns why it could not report', async (t) => {
  const refused = await start(t, { refusals: 100 });
  t.match(await reportStart(refused.places, 500), /^Azure \(report of readiness\): 410 for \/machine/);
  const empty = await start(t, { goalState: '<GoalState><ContainerId>"&lt;</ContainerId></GoalState>' });
  t.match(await reportStart(empty.places, 500), /the goal state names no machine/);
  t.same([refused.reports, empty.reports], [[], []]);
});

t.test('reportStart sends nothing on machines outside Azure', async (t) => {
  const { places, reports } = await start(t);
  for (const firmware of [simulatedClouds.ec2.firmware[0], commonMachine]) {
    writeDmi(places.dmi, { chassis_asset_tag: '', ...firmware });
    t.equal(await reportStart(places, 500), null);
  }
  t.same(reports, []);
});
