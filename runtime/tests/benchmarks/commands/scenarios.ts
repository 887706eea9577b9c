/** The commands that users wait for, in groups that share an input. */
import { mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { till } from '../../../../image/fleet/sites/testing/team.ts';
import { SimulatedFleet } from '../../../../image/fleet/testing/simulated-fleet.ts';
import { servePuts } from '../../../components/bucket/testing/put-server.ts';
import { writeProject, writeVersion } from './project.ts';
import type { Trial } from './trial.ts';

export interface Scenario {
  /** The small input. */
  readonly input: string;
  readonly run: (trial: Trial) => Promise<void>;
}

export const scenarios: Readonly<Record<string, Scenario>> = {
  recipe: { input: '20 services, 500 files', run: checkAndRender },
  image: { input: '5 services, 300 files', run: buildAndShip },
  site: { input: '3 services, 1,000 files', run: runAndRestore },
  fleet: { input: '100 sites', run: manageFleet },
  factory: { input: '100 devices', run: prepareDevices },
};

async function checkAndRender(trial: Trial): Promise<void> {
  const { scale, time } = trial;
  await writeProject(trial, { services: 20 * scale, files: 500 * scale });
  await time('recipe check', 'recipe check shop.yaml', 'web-0');
  await time('recipe render', 'recipe render shop.yaml', `web-${20 * scale - 1}`);
}

async function buildAndShip(trial: Trial): Promise<void> {
  const { scale, time } = trial;
  const [build, publish] = ['build shop.yaml --out out', 'publish updates out --keys keys'];
  await writeProject(trial, { services: 5 * scale, files: 300 * scale });
  await time('build, a new project', build, '1.0.raw');
  writeVersion(trial, '1.0');
  await time('build, a changed page', build, '1.0.raw');
  await time('flash', 'flash out/trivet-shop-1.0.raw.zst card.raw --create --yes', 'card.raw');
  await time('publish', publish, '1.0');
  writeVersion(trial, '1.1');
  await time('build, a new version', build, '1.1.raw');
  await time('publish with a patch', publish, 'patch');
}

async function runAndRestore(trial: Trial): Promise<void> {
  const { scale, time, trivet } = trial;
  await writeProject(trial, { services: 3 * scale, files: 1000 * scale });
  const ready = `default/web-${3 * scale - 1}  ready`;
  try {
    await time('up', 'up shop.yaml --offline --wait 120', ready);
    await time('status', 'status', 'leader');
    await time('backup', 'backup monday.backup --strict', 'complete');
    await time('volumes snapshot', 'volumes snapshot default/data --name monday', 'monday');
    await time(
      'restore --claim',
      'restore monday.backup --claim default/data --confirm local',
      'is restored',
    );
    writeVersion(trial, '1.0');
    await time('up, a changed page', 'up shop.yaml --wait 120', ready);
  } finally {
    await trivet.output('down --all');
  }
}

async function manageFleet({ directory, scale, time }: Trial): Promise<void> {
  await using stack = new AsyncDisposableStack();
  const { address } = await servePuts({ teardown: (end) => stack.defer(end) });
  const fleet = new SimulatedFleet(directory, address, 100 * scale);
  await fleet.report();
  await time('fleet status', 'fleet status', `${fleet.sites.length} healthy`);
  fleet.writeFleetKey();
  mkdirSync(path.join(fleet.directory, 'all'));
  const secret = `apiVersion: v1
kind: Secret
metadata: { name: till, annotations: { trivet/values: "true" } }
stringData: { value: "\${site.name}" }
`;
  writeFileSync(path.join(fleet.directory, 'all/till.yaml'), `${till}---\n${secret}`);
  await time('fleet apply', 'fleet apply', `for ${fleet.sites.length} of`);
}

async function prepareDevices(trial: Trial): Promise<void> {
  const { scale, time } = trial;
  await writeProject(trial, { services: 1, files: 1 });
  await time('factory batch', `factory batch shop.yaml --count ${100 * scale} --out batch`, 'batch');
}
