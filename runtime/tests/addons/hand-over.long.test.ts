/** The holder of the ingress' address prepares for a restart, while visitors keep asking for a slow page. */
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { promisify } from 'node:util';
import t from 'tap';
import { debianPrograms } from '../../../image/builder/packages/testing/debian-programs.ts';
import type { UpReport } from '../../../image/cli/up.ts';
import {
  busyboxImage,
  busyboxRecipe,
  kubectlWith,
  withNodes,
} from '../../../image/local/up/testing/up-cluster.ts';
import { cordonAnnotation, leavingAnnotation } from '../../components/nodes/rollout-marks.ts';
import { builderCommand } from '../../testing/commands.ts';
import { until } from '../../testing/until.ts';

t.setTimeout(900_000);

const floating = '192.168.77.200';
/** Each request takes 0.3 s, so that some are always open. */
const serve = String.raw`mkdir -p /www/cgi-bin; cd /www/cgi-bin
printf '#!/usr/bin/busybox sh\nsleep 0.3; echo Content-Length: 3; echo; echo ok\n' >slow; chmod +x slow; exec httpd -f -h /www`;

await t.test('no request fails while the address moves', withNodes, async (t) => {
  const home = mkdtempSync(path.join(tmpdir(), 'trivet-site-'));
  const env = { ...process.env, XDG_STATE_HOME: home, KUBECONFIG: path.join(home, 'kubeconfig') };
  const run = async (program: string, ...words: readonly string[]) =>
    (await promisify(execFile)(program, words, { env })).stdout;
  const trivet = builderCommand.with({ env }).output;
  let isOver = false;
  t.teardown(async () => {
    isOver = true;
    await trivet('down');
    rmSync(home, { recursive: true });
  });
  const curl = (await debianPrograms('curl'))('usr/bin/curl');
  const { network } = JSON.parse(await trivet(`up ${busyboxRecipe} --nodes 2 --offline --json`)) as UpReport;
  const kubectl = kubectlWith(env.KUBECONFIG);
  /**
   * Sends three requests, over one connection if the ingress keeps it. Returns status, connects and seconds.
   */
  const visit = async (): Promise<readonly string[]> => {
    const words = `-sk -m20 --noproxy * --resolve shop.example.net:443:${floating} -o /dev/null`.split(' ');
    const shown = [
      '-w',
      '%{http_code} %{num_connects} %{time_total}\n',
      'https://shop.example.net/cgi-bin/slow?[1-3]',
    ];
    return (await run('nsenter', `--net=${network}`, ...curl, ...words, ...shown).catch(() => '000 0 0'))
      .trim()
      .split('\n');
  };
  const findHolder = async () => new RegExp(`${floating} is at (\\S+)`).exec(await trivet('addons'))?.[1];
  await kubectl([
    ...`run web --image ${busyboxImage} --port=80 --expose --command -- busybox sh -c`.split(' '),
    serve,
  ]);
  await trivet(`enable load-balancer --set addresses=${floating}`);
  await trivet('enable ingress');
  await kubectl(['create', 'ingress', 'shop', '--rule=shop.example.net/*=web:80,tls']);
  await until('the ingress keeps connections', async () => (await visit())[2]?.startsWith('200 0'), 120);
  const answers: string[] = [];
  const visitors = [1, 2, 3].map(async () => {
    while (!isOver) answers.push(...(await visit()));
  });
  for (let move = 0; move < 4; move += 1) {
    const holder = await until('a node has the address', findHolder);
    await kubectl(['annotate', 'node', holder, `${cordonAnnotation}=2`]);
    await until('the ingress closes connections', async () =>
      (await visit()).every((one) => one.startsWith('200 1')),
    );
    await kubectl(['annotate', 'node', holder, `${leavingAnnotation}=2`]);
    await until('the address has moved', async () => ((await findHolder()) ?? holder) !== holder);
    await kubectl(['annotate', 'node', holder, `${cordonAnnotation}-`, `${leavingAnnotation}-`]);
    const count = answers.length;
    await until('the visitors go on', () => answers.length > count + 50);
  }
  isOver = true;
  await Promise.all(visitors);
  t.comment(
    `${answers.length} requests, the slowest took ${Math.max(...answers.map((one) => Number(one.split(' ')[2])))} s`,
  );
  t.strictSame(
    answers.filter((one) => !one.startsWith('200 ')),
    [],
  );
});
