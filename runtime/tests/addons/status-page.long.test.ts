/**
 * Follows a shop on one local node through its screen, its status page and the dashboard, in Chromium. With
 * TRIVET_SCREENSHOTS=DIRECTORY, it also takes the pictures of the manual.
 */
import { execFileSync } from 'node:child_process';
import { rmSync, writeFileSync } from 'node:fs';
import t from 'tap';
import { bucketKey, startSeaweed, withSeaweed } from '../../../image/fleet/testing/seaweed.ts';
import { addresses } from '../../../image/local/up/cluster-plan.ts';
import { operatorWords, trivetOn } from '../../../image/local/up/testing/local-commands.ts';
import { upCluster, withNodes } from '../../../image/local/up/testing/up-cluster.ts';
import { runScript } from '../../base/private-host/private-host.ts';
import {
  go,
  openPage,
  phone,
  photograph,
  sees,
  startBrowser,
} from '../../components/dashboard/testing/browser.ts';
import { kubectlCommand, runtimeCommand } from '../../testing/commands.ts';
import { until } from '../../testing/until.ts';
import { writeShop } from './testing/shop-site.ts';

const timeout = 900_000;
t.setTimeout(timeout);

t.test('a shop on a single machine', { ...withNodes, timeout }, async (t) => {
  const { nodes, network, endpoints, paths, kubectl } = await upCluster(
    t,
    1,
    'shop',
    writeShop(t.testdir({})),
  );
  const node = nodes[0]!;
  const trivet = (line: string) =>
    runtimeCommand.output([...line.split(' '), ...operatorWords({ endpoints, paths })]);
  const url = `http://127.0.0.1:${endpoints[0]?.statusPort}`;
  const read = async () => (await fetch(url)).text();
  const says = (text: string, seconds = 120) =>
    until(
      `the page says ${text}`,
      async () => read().then((page) => page.includes(text) || Promise.reject(page.split('</style>')[1])),
      seconds,
      /./,
    );
  const serves = async () =>
    (await runScript(network.host, `wget -q -T 3 -O - http://${node.address}:8080 || true`)) === 'open';
  const brokenMark = () =>
    execFileSync('find', [node.disk, '-path', '*/claims/*', '-name', 'index.html'], {
      encoding: 'utf8',
    }).replace(/index.html\n.*/s, 'broken');
  const apply = (object: object) => kubectl(['apply', '-f', '-'], JSON.stringify(object));

  await says('<h1>Working', 240);
  await using browser = await startBrowser();
  const faults: string[] = [];
  const page = await openPage(browser, url, faults);
  const signIn = async () => {
    const opened = await openPage(browser, JSON.parse(await trivet('dashboard --json')).link, faults);
    await opened.getByRole('button', { name: 'Open the dashboard' }).click();
    return opened;
  };
  const dashboard = await signIn();
  const address = `http://${node.address}:8080`;

  await t.test('screen, page, status and dashboard agree that it works, and name its address', async (t) => {
    t.ok(await serves());
    await sees(
      page,
      new RegExp(`^Working Application running ${address} Uplink .* Last backup not set up`, 'i'),
    );
    t.equal(await page.evaluate('document.documentElement.scrollWidth'), phone.width);
    const screen = await trivetOn(node, 'console --once');
    t.match(screen, `Working\napp:       running, ${address}\n`);
    t.match(screen, `http://${node.address}:7080`);
    t.notMatch(screen + (await trivet('status')), /not highly available|stops if/);
    const text = await sees(dashboard, /All is well.*Last backup: none, because/);
    t.match(text, address);
    t.notMatch(text, 'would not survive');
  });

  await t.test('the last backup to an S3 server appears in local time', withSeaweed, async () => {
    const port = await startSeaweed(t, addresses.switch, network.host.spawnInNetwork);
    await apply({
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { namespace: 'kube-system', name: 'backup' },
      stringData: bucketKey,
    });
    await trivet('config set updates.timeZone Europe/Oslo');
    await trivet(`enable backup --set repository=s3:http://${addresses.switch}:${port}/backups/shop`);
    await sees(page, /^Working.*Last backup 20\d\d-\d\d-\d\d \d\d:\d\d \(Europe.Oslo\)/, 'body', 240);
    await sees(dashboard, /Last backup: \d+ \w+ 20\d\d, \d\d:\d\d \(.* ago\)/);
    await photograph(page, 'working', { ...phone, height: 480 }, 'light');
  });

  await t.test(
    'the dashboard and kubectl say who owns the service, and a search survives Back',
    async (t) => {
      await go(dashboard, 'Apps', 'till');
      await sees(dashboard, new RegExp(`${address}.*belongs to the recipe`));
      await dashboard.goBack();
      t.equal(await dashboard.getByRole('searchbox').inputValue(), 'till');
      const warningOf = async (line: string) =>
        (await kubectlCommand(paths.kubeconfig).run(`${line} --dry-run=server`.split(' '))).err;
      for (const line of [
        'set image deployment/till till=other',
        'scale deployment/till --replicas=0',
        'delete deployment/till',
      ])
        t.match(await warningOf(line), /Warning: This object belongs to the recipe/, line);
      t.equal(await warningOf('label deployment/till a=b'), '');
      const { err } = await runtimeCommand.run([
        'dashboard',
        '--print',
        '--user',
        'nobody',
        ...operatorWords({ endpoints, paths }),
      ]);
      t.match(err, 'nobody has no rights');
    },
  );

  await t.test('a volume shows the room of its disk, and large text does not overlap', async (t) => {
    await go(dashboard, 'Volumes');
    t.notMatch(await sees(dashboard, /The disk that it shares \d+% .* used · .* left/), 'TiB');
    await go(dashboard, 'Machines');
    await sees(dashboard, 'Memory');
    await dashboard.evaluate("document.documentElement.style.fontSize = '200%'");
    const overflowing =
      "[...document.querySelectorAll('.meter, .meter span, nav a')].filter((one) => one.scrollWidth > one.clientWidth).length";
    t.equal(await dashboard.evaluate(overflowing), 0);
    await dashboard.evaluate("document.documentElement.style.fontSize = ''");
    await go(dashboard, 'Overview');
  });

  await t.test('a crash loop never looks well, and its log stays off the page', async (t) => {
    writeFileSync(brokenMark(), '');
    const restarts = async () =>
      Number(await kubectl(['get', 'pods', '-o', 'jsonpath={..containerStatuses[0].restartCount}']));
    await says('is down');
    await until('a short run has ended', async () => (await restarts()) >= 2, 120);
    await sees(page, /is down.*Code for your support: ApplicationDown/);
    await photograph(page, 'problem', { ...phone, height: 600 }, 'light');
    const seen = new Set<string>();
    const last = (await restarts()) + 2;
    const look = async () => {
      const text = await read();
      seen.add(/hunter2|till|exit code/.exec(text)?.[0] ?? /<h1>([^<]*)/.exec(text)?.[1] ?? text);
      seen.add(String(await dashboard.textContent('h1')).replace(/\s/g, ' '));
      await new Promise((resolve) => setTimeout(resolve, 300));
      return (await restarts()) >= last;
    };
    await until('two more restarts', look, 240);
    t.same(
      [...seen].filter((text) => !/is down|needs? attention/.test(text)),
      [],
    );
    rmSync(brokenMark());
    await kubectl(['delete', 'pods', '--all']);
    await says('<h1>Working');
  });

  await t.test('the log panel has the reason of an init container, and of a missing program', async () => {
    const container = (name: string, ...command: string[]) => ({ name, image, command });
    const image = await kubectl([
      'get',
      'deployment/till',
      '-o',
      'jsonpath={.spec.template.spec.containers[0].image}',
    ]);
    const init = container('prepare', '/usr/bin/busybox', 'sh', '-c', 'echo no table; exit 4');
    const specs = {
      'bad-init': { initContainers: [init], containers: [container('main', '/usr/bin/busybox')] },
      'bad-program': { containers: [container('main', '/no/such/program')] },
    };
    for (const [name, spec] of Object.entries(specs))
      await apply({ apiVersion: 'v1', kind: 'Pod', metadata: { name }, spec });
    await go(dashboard, 'Apps', 'bad-init');
    await sees(dashboard, /prepare keeps ending with exit code 4.*no table/, '[aria-label=Logs]');
    await go(dashboard, 'Apps', 'bad-program');
    await sees(dashboard, /cannot start.*no.such.program/, '[aria-label=Logs]');
    await kubectl(['delete', 'pod', ...Object.keys(specs), '--grace-period=1']);
  });

  await t.test('a PVC is a problem before it is full', async () => {
    const image = await kubectl([
      'get',
      'deployment/till',
      '-o',
      'jsonpath={.spec.template.spec.containers[0].image}',
    ]);
    const metadata = { name: 'photos' };
    const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '20Mi' } } };
    await apply({ apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata, spec: claim });
    const command = ['/usr/bin/busybox', 'sh', '-c', 'head -c 19000000 /dev/urandom >/data/a; sleep 999'];
    const containers = [{ ...metadata, image, command, volumeMounts: [{ ...metadata, mountPath: '/data' }] }];
    const volumes = [{ ...metadata, persistentVolumeClaim: { claimName: 'photos' } }];
    await apply({ apiVersion: 'v1', kind: 'Pod', metadata, spec: { containers, volumes } });
    await go(dashboard, 'Overview');
    await sees(dashboard, /1 problem.*The PVC default.photos is 9\d% full/, 'body', 180);
    await says('The storage of the application is nearly full');
    await kubectl(['delete', 'pod', 'photos', '--grace-period=1']);
  });

  await t.test('a stopped service is in both headlines', async () => {
    await says('<h1>Working');
    await trivet('stop till');
    await says('was stopped');
    await sees(dashboard, '1 application is stopped', 'h1');
    await trivet('start till');
    await says('<h1>Working');
  });

  await t.test('after a power cut, the page says "Working" only when the shop answers', async (t) => {
    await node.stop();
    await node.start();
    await says('<h1>Working', 240);
    t.ok(await serves());
  });

  await t.test('the port is closed while the addon is off', async (t) => {
    await trivet('disable status-page');
    await t.rejects(read());
    t.notMatch(await trivetOn(node, 'console --once'), ':7080');
  });
  t.same(faults, []);
});
