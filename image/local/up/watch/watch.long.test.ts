/** Flask and Express follow their edits under `trivet up --watch`, and keep their data. */
import t from 'tap';
import { freePorts } from '../../../../runtime/testing/free-ports.ts';
import { until } from '../../../../runtime/testing/until.ts';
import { isInstalled } from '../../../base/process/is-installed.ts';
import { expressApp, flaskApp, writeEditedShop } from '../testing/edited-shop.ts';
import { withNodes } from '../testing/up-cluster.ts';
import { openWorkstation } from '../testing/workstation.ts';

const timeout = 1_500_000;
t.setTimeout(timeout);
const skip = withNodes.skip || (!isInstalled('buildah', process.env.PATH) && 'needs buildah');

t.test('saved files show in the running application', { skip, timeout }, async (t) => {
  const { recipe, write } = await writeEditedShop(t);
  const [web, api] = (await freePorts(2)) as [number, number];
  const words = ['up', recipe, '--watch', '--offline', '-p', `${web}:8081`, '-p', `${api}:8082`];
  const watching = openWorkstation(t).command.with({ timeout }).start(words);
  t.teardown(() => watching.child.kill());
  t.teardown(() => void (t.passing() || t.comment(watching.said().err)));
  const visits = new Map<number, number>();
  const shows = async (port: number, start: string, limitSeconds = 120): Promise<void> => {
    const began = performance.now();
    const read = async () =>
      (await fetch(`http://127.0.0.1:${port}/`, { signal: AbortSignal.timeout(2_000) })).text();
    const text = await until(start, () => read().then((one) => one.startsWith(start) && one), limitSeconds);
    const count = Number(text.split(' ').at(-1));
    const seconds = ((performance.now() - began) / 1_000).toFixed(1);
    t.ok(count > (visits.get(port) ?? 0), `"${start}" shows after ${seconds} s, with the earlier data`);
    visits.set(port, count);
  };
  await until(
    'it watches',
    () => watching.said().err.includes('Watching') || watching.child.exitCode !== null,
    900,
  );
  await shows(web, 'first one');
  await shows(api, 'first one');
  for (const word of ['second', 'third']) {
    write('web/app.py', flaskApp(word));
    await shows(web, `${word} one`);
    write('api/main.js', expressApp(word));
    await shows(api, `${word} one`);
  }
  write('api/settings.txt', 'two');
  await shows(api, 'third two');
  t.notMatch(watching.said().err, 'Applying the change', 'no release was needed so far');
  for (const edition of ['two', 'three']) {
    write('web/requirements.txt', edition);
    await shows(web, `third ${edition}`);
  }
  write('web/app.py', 'def broken(');
  write('shop.yaml', 'name: [');
  await until('the fault is named', () => /shop\.yaml.*\nThe next change/s.test(watching.said().err));
  write('web/app.py', flaskApp('repaired'));
  await shows(web, 'repaired three');
  await shows(api, 'third two');
  t.comment(watching.said().err);
});
