/**
 * A Compose project with PostgreSQL and SQLite runs on three machines, with the recipe of `recipe new`.
 * A good and a bad version arrive, and then the database's machine loses power.
 */
import { appendFileSync, globSync, readFileSync, writeFileSync } from 'node:fs';
import t from 'tap';
import { parse, stringify } from 'yaml';
import { waitForCluster } from '../../image/local/qemu/lab/observe.ts';
import { waitUntil } from '../../image/local/qemu/lab/wait.ts';
import { openImage } from '../../image/local/qemu/machine/image.ts';
import { Customer } from '../../image/local/up/testing/default-shop/customer.ts';
import { composeProject, type Project, ports } from '../../image/local/up/testing/default-shop/projects.ts';
import type { VolumeView } from '../../runtime/components/volumes/volume-view.ts';
import { builderCommand } from '../../runtime/testing/commands.ts';
import { readBuildReport } from '../trivet-command.ts';
import { reachNode, type SiteNode } from './testing/operated-site.ts';
import { outcomeOf, readSystems, showProgress } from './testing/shop-site.ts';
import { note } from './testing/shop-visitor.ts';
import { formingLimitSeconds, stageDirectory, stageLab } from './testing/stage.ts';

const timeout = 21_600_000;
t.setTimeout(timeout);

const limitSeconds = 5_400;
const patiently = <Result>(what: string, look: () => Promise<Result | null>) =>
  waitUntil({ what, limitSeconds, pauseMilliseconds: 90_000 }, () => look().catch(() => null)).finally(() =>
    note(what),
  );
const read = (file: string) => parse(readFileSync(file, 'utf8'));
const { images } = read('image/local/up/testing/databases/databases.yaml');
/** These fields only spare emulated processors. */
const { update, agent, kernel, files } = read('qemu-tests/scenarios/testing/ledger.yaml');

t.test('no confirmed sale is lost', { timeout }, async (t) => {
  const folder = stageDirectory(t);
  const trivet = builderCommand.with({
    cwd: folder,
    env: { ...process.env, XDG_CONFIG_HOME: `${folder}/config` },
  }).output;
  const writeProject = (project: Project): void => {
    for (const [name, text] of Object.entries(composeProject(project, 40)))
      writeFileSync(`${folder}/${name}`, text);
  };
  const first = { version: 1, programs: 1, tillFormat: 1, webFormat: 1, keys: 1 };
  const good = { ...first, version: 2, programs: 2, tillFormat: 2, webFormat: 2 };
  const bad = { ...good, version: 3, programs: 3, tillFormat: 3, fault: 'till' } as const;
  writeProject(first);
  await trivet(['recipe', 'new', 'shop', '--extends', 'cloud-x86_64']);
  appendFileSync(`${folder}/shop.yaml`, stringify({ images, update, agent, kernel, files }));
  const recipe = readFileSync(`${folder}/shop.yaml`, 'utf8');
  const build = async (project: Project) => {
    const out = `${folder}/out/${project.version}`;
    writeProject(project);
    writeFileSync(`${folder}/shop.yaml`, `${recipe}version: "${project.version}"\n`);
    await trivet(['build', 'shop.yaml', '--quick', '--out', out]);
    return out;
  };
  // Emulated machines need half an hour to pass a whole update on, because their agents keep the host busy.
  const patchOf = async (from: string, to: string): Promise<string> => {
    for (const out of [from, to]) await trivet(['publish', `${to}-source`, out]);
    return globSync(`${to}-source/files/*.patch`)[0]!;
  };
  const built = [await build(first), await build(good), await build(bad)] as const;
  const patches = { good: await patchOf(built[0], built[1]), bad: await patchOf(built[1], built[2]) };

  const lab = stageLab(t, openImage(`${built[0]}/${readBuildReport(built[0]).files.raw}`), {
    memoryMebibytes: 1536,
  });
  note(`the machines boot; their consoles are in ${lab.directory}`);
  const gateway = await lab.addGateway(3, null, {
    published: [ports.till, ports.web].map((nodePort) => ({ protocol: 'tcp', nodePort })),
  });
  const machines = await lab.startMachines(3, { diskBytes: 24 * 2 ** 30 });
  await waitForCluster(machines, formingLimitSeconds);
  const nodes: SiteNode[] = [];
  for (const machine of machines)
    nodes.push(await reachNode({ lab, gateway, keys: `${folder}/config/trivet/keys/shop` }, machine));
  const progress = showProgress(nodes);
  const buying = new AbortController();
  t.teardown(() => {
    clearInterval(progress);
    buying.abort();
  });
  const customers = ['till', 'web'].map(
    (name, index) =>
      new Customer(
        name,
        gateway.forwards.map(({ publishedPorts }) => publishedPorts[index]!),
      ),
  );
  for (const customer of customers) void customer.keepBuying(buying.signal, 20_000);
  const expectSales = async (version: number, when: string): Promise<void> => {
    for (const customer of customers)
      t.strictSame(
        await customer.inspect(limitSeconds),
        { version, wrong: [] },
        `${customer.name} has ${customer.prices.size} prices ${when}`,
      );
  };
  const untilReplicated = () =>
    patiently('each volume has two current copies', async () => {
      const { volumes } = JSON.parse(await nodes[0]!.trivet('volumes', '--json')) as {
        volumes: VolumeView[];
      };
      const used = volumes.filter(({ users }) => users.length > 0);
      return used.length === 2 &&
        used.every(({ state, copies }) => state.tone === 'good' && copies.length === 2)
        ? used
        : null;
    });
  const untilAllRun = (version: number) =>
    patiently(
      `all machines run version ${version}`,
      async () =>
        (await readSystems(nodes)).every((one) => one.version === String(version) && one.state === 'good') ||
        null,
    );
  await expectSales(1, 'at first');

  await untilReplicated();

  await nodes[0]!.trivet('update', 'install', patches.good, '--all');
  await untilAllRun(2);
  await expectSales(2, 'after the good update');

  await nodes[0]!.trivet('update', 'install', patches.bad, '--all').catch((error) => note(String(error)));
  await patiently(
    'the bad release is rolled back',
    async () => (await outcomeOf(nodes[0]!, 3)) === 'undone' || null,
  );
  await untilAllRun(2);
  await expectSales(2, 'after the bad update');

  const database = (await untilReplicated()).find(({ name }) => name === 'pg')!;
  const { machine } = nodes.find(({ name }) => name === database.node)!;
  await machine.cutPower();
  await expectSales(2, 'without the database’s machine');
});
