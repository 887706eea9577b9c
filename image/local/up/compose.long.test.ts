/** Runs the example `sensor-log` through a good and a broken version, and a power cut. */
import { readFileSync, writeFileSync } from 'node:fs';
import { get } from 'node:https';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import t from 'tap';
import { until } from '../../../runtime/testing/until.ts';
import { copySensorLog, publishReading } from './testing/sensor-log/copy-example.ts';
import { withNodes } from './testing/up-cluster.ts';
import { openWorkstation } from './testing/workstation.ts';

const timeout = 3_600_000;
t.setTimeout(timeout);

t.test('a Compose project serves, keeps its data, and rolls back', { ...withNodes, timeout }, async (t) => {
  const folder = t.testdir();
  const recipe = await copySensorLog(folder, 'release: { trialSeconds: 60, stableSeconds: 5 }\n');
  const { up, trivet, kubectl } = openWorkstation(t);
  const { ports } = await up(
    recipe,
    '--offline',
    '--timeout=900',
    ...[1883, 8080, 443].map((port) => `--publish=0:${port}`),
  );
  const [mqtt = 0, http, https] = ports.map(({ port }) => port);
  const page = async () =>
    (await fetch(`http://127.0.0.1:${http}`, { signal: AbortSignal.timeout(20_000) })).text();
  const shows = (pattern: RegExp) =>
    t.resolves(
      until(`the page matches ${pattern}`, async () => pattern.test(await page()), 400).catch(
        async (error) => {
          t.comment(await kubectl(['get', 'pods,pvc,services,events']));
          t.comment(
            await kubectl(['logs', '-l', 'trivet/compose', '--all-containers', '--prefix']).catch(String),
          );
          throw error;
        },
      ),
    );
  const change = (before: string, after: string): void => {
    const file = path.join(folder, 'app/server.js');
    writeFileSync(file, readFileSync(file, 'utf8').replace(before, after));
  };
  await shows(/^Readings/);
  await until(
    'the broker takes a value',
    () => publishReading(mqtt, 'sensors/oven', '180').then(() => true),
    300,
    /./,
  );
  await shows(/oven: 180/);

  const secure = () =>
    new Promise<string>((resolve, reject) => {
      const options = { port: https, host: '127.0.0.1', rejectUnauthorized: false };
      get(options, (response) => resolve(text(response))).on('error', reject);
    });
  t.ok(await until('HTTPS serves the page', async () => /oven: 180/.test(await secure()), 120));
  const connect =
    "net.connect(5432, 'db').on('connect', () => process.exit(0)); setTimeout(process.exit, 5000, 7)";
  const connectFrom = (name: string) => kubectl(['exec', `deployment/${name}`, '--', 'node', '-e', connect]);
  await t.resolves(connectFrom('app'));
  await t.rejects(connectFrom('node-red'), /exit code 7/, 'the database is on another network');

  const otherPods = () => kubectl(['get', 'pods', '-l', 'app.kubernetes.io/name!=app', '-o', 'name']);
  const before = await otherPods();
  change("'Readings'", "'Second version'");
  await up(recipe, '--timeout=900');
  await shows(/^Second version.*oven: 180/s);
  t.equal(await otherPods(), before, 'only the changed service restarts');
  const hasEnded = (outcome: RegExp) => async () => outcome.test((await trivet('update', 'status')).out);
  await until('the second version has passed', hasEnded(/passed/), 300);

  change('const title', "throw new Error('broken');\nconst title");
  await trivet('up', recipe, '--timeout=900');
  await until('the third version is undone', hasEnded(/rolled back/), 600);
  await shows(/^Second version.*oven: 180/s);

  for (const state of ['off', 'on']) t.has(await trivet('machines', state, 'node-1'), { code: 0 });
  await until(
    'the broker is back',
    () => publishReading(mqtt, 'sensors/fridge', '4').then(() => true),
    400,
    /./,
  );
  await shows(/^Second version.*fridge: 4.*oven: 180/s);
});
