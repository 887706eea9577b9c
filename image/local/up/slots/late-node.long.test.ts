/** Local nodes that are behind get the site's version from a member's slot, without a command. */
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import t from 'tap';
import { until } from '../../../../runtime/testing/until.ts';
import { withNodes } from '../testing/up-cluster.ts';
import { openWorkstation } from '../testing/workstation.ts';

const timeout = 900_000;
t.setTimeout(timeout);

t.test('nodes with an older system end on the site’s version', { ...withNodes, timeout }, async (t) => {
  const { up, trivet } = openWorkstation(t);
  const folder = t.testdir();
  const recipe = `${folder}/kitchen.yaml`;
  const write = (version: number) =>
    writeFileSync(recipe, `extends: cloud-x86_64\nname: kitchen\nversion: "${version}"\n`);
  const run = async (...words: string[]): Promise<string> => {
    const { code, out, err } = await trivet(...words);
    if (code !== 0) throw new Error(`trivet ${words.join(' ')}: ${out}${err}`);
    return out.trim();
  };
  const ask = async (node: string) => JSON.parse(await run('update', 'status', '--json', '--node', node));
  const untilUpdated = (node: string) =>
    until(
      `${node} runs version 2`,
      async () => {
        const { version, state } = await ask(node);
        return version === '2' && state === 'good';
      },
      240,
    );
  write(1);
  const { logs } = await up(recipe, '--slots', '--nodes', '1', '--offline');
  const logOf = (node: string) => readFileSync(`${logs}/${node}-agent.log`, 'utf8');
  write(2);
  const file = await run('build', recipe, '--local', '--out', folder);
  await run('update', 'install', file, '--wait');
  rmSync(file);
  const disk = `${logs}/../disks/node-1`;
  await until('the site has its version', () => readFileSync(`${disk}/lib/trivet/site-version.json`), 120);

  await run('machines', 'add');
  await untilUpdated('node-2');
  await until('node-2 has joined', async () => (await ask('node-1')).cluster.machines.length === 2, 120);
  t.match(
    logOf('node-2'),
    /Installing the cluster’s version 2 before joining.*is on trial.*Joining through/s,
  );
  t.equal(logOf('node-1').match(/admitted a new node/g)?.length, 1, 'it has joined only once');

  await run('update', 'pause');
  await until('the pause is known', () => !hasOffer(), 60);
  await run('machines', 'add');
  const isReported = async () => /node-3 cannot get version 2.*paused/.test((await trivet('status')).out);
  await until('the status names the machine that is behind', isReported, 120);
  t.has(await ask('node-3'), { version: '1' }, 'a pause is respected');
  // Only the node that has got the version as a copy can pass it on now.
  rmSync(`${disk}/slots/boot/trivet/b/copies.json`);
  await run('update', 'resume');
  await untilUpdated('node-3');
  t.notOk(await isReported());

  function hasOffer(): boolean {
    return ['node-1', 'node-2'].some((node) => existsSync(`${disk}/../${node}/lib/trivet/site-version.json`));
  }
});
