/** Runs `trivet console` beside an agent that starts, becomes a member, is killed and returns. */
import { spawn, spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { mainFile } from '../../testing/program.ts';
import { until } from '../../testing/until.ts';
import { makeNodes } from './testing/test-cluster.ts';

t.setTimeout(180_000);

t.test('trivet console shows the state of the machine, even without its agent', async (t) => {
  const secret = 'a secret for tests, long enough';
  const [node] = await makeNodes(t, { size: 1, clusterOf: () => ({ name: 'shop', secret, expect: 1 }) });
  const device = path.join(t.testdir({}), 'line');
  writeFileSync(device, '');
  const words = [mainFile, 'console', '--socket', node!.socket];
  const shown = spawn(process.execPath, [...words, '--device', device], { stdio: 'inherit' });
  t.teardown(() => shown.kill('SIGKILL'));
  const says = (pattern: RegExp): Promise<true> =>
    until(`the console shows ${pattern}`, async () => pattern.test(readFileSync(device, 'utf8')));
  await says(/status \| agent: {5}has not answered since .* \(it does not run\)\.\n/);
  t.notMatch(readFileSync(device, 'utf8'), 'cluster:');
  const patient = path.join(t.testdirName, 'patient');
  writeFileSync(patient, '');
  const waiting = spawn(process.execPath, [...words, '--device', patient, '--patience', '3600']);
  t.teardown(() => waiting.kill('SIGKILL'));
  node!.start();
  await says(/status \| role: {6}member, voter, leads the cluster\n/);
  await says(/status \| enrolment: open, 1 admitted\n/);
  const text = await until(
    'the console with --patience has written its first lines',
    async () => readFileSync(patient, 'utf8') || null,
  );
  t.match(text, /^status \| [A-Z].*\nstatus \| to do:/);
  t.notMatch(text, 'has not answered', 'the console with --patience has waited for the agent');
  const { self } = await node!.status();
  const once = spawnSync(process.execPath, [...words, '--once'], { encoding: 'utf8' });
  t.equal(once.status, 0);
  t.match(once.stdout, `name:      ${self.name} (${self.id})\nkey:       ${self.id} `);
  t.notMatch(once.stdout + readFileSync(device, 'utf8'), secret);
  await node!.stop('SIGKILL');
  await says(/agent: {5}has not answered since .*\(it has ended\)\. Below\n/);
  const roles = readFileSync(device, 'utf8').match(/role:.*$/gm) ?? [];
  t.equal(new Set(roles).size, roles.length, 'lines that have not changed are not repeated');
  node!.start();
  await says(/\(it has ended\)[\s\S]*agent: {5}answers\n/);
  t.notMatch(readFileSync(device, 'latin1'), '\x1b', 'the lines contain no escape sequences');
  const ended = new Promise((resolve) => shown.once('exit', (code) => resolve(code)));
  shown.kill('SIGTERM');
  t.equal(await ended, 0);
});
