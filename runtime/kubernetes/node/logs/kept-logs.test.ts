import { existsSync, mkdirSync, statSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { dropKept, listKept, retireLogs, runFilesIn } from './kept-logs.ts';
import { workloadOfPod } from './plan-kept-logs.ts';

const kibibyte = 1024;
const budget = { bytes: 1000 * kibibyte, pods: 6 };

function writePod(logs: string, pod: string, files: Readonly<Record<string, number>> = { 'main/0.log': 1 }) {
  const directory = path.join(logs, `${pod.replace('/', '_')}_uid`);
  for (const [name, bytes] of Object.entries(files)) {
    mkdirSync(path.dirname(path.join(directory, name)), { recursive: true });
    writeFileSync(path.join(directory, name), 'x'.repeat(bytes));
  }
  return directory;
}

const namesIn = (logs: string) => listKept(logs).map(({ namespace, name }) => `${namespace}/${name}`);

t.test('retireLogs keeps the last files of two runs, without copying them', async (t) => {
  const logs = t.testdir();
  const files = { 'a/1.log': 1, 'a/2.log': 1, 'a/10.log': 5, 'a/10.log.1': 1, 'a/10.log.2': 1 };
  const directory = writePod(logs, 'shop/web', { ...files, 'flood/0.log': 600 * kibibyte });
  const { ino } = statSync(path.join(directory, 'a/10.log'));
  retireLogs(directory, budget);
  const kept = listKept(logs)[0]!.directory;
  t.strictSame(
    runFilesIn(kept)
      .map(({ file }) => path.relative(kept, file))
      .sort(),
    ['a/10.log', 'a/10.log.2', 'a/2.log'],
  );
  t.equal(statSync(path.join(kept, 'a/10.log')).ino, ino);
  t.notOk(existsSync(directory));
  retireLogs(directory, budget);
  retireLogs(writePod(logs, 'shop/silent', { 'a/0.log': 0 }), budget);
  t.strictSame(namesIn(logs), ['shop/web']);
  dropKept(logs);
  t.strictSame(namesIn(logs), []);
});

t.test('a tenant or a CronJob pushes out only its own logs', async (t) => {
  const logs = t.testdir();
  const retire = (pod: string, bytes = 1) => retireLogs(writePod(logs, pod, { 'main/0.log': bytes }), budget);
  retire('shop/web-7d9c5b6f4-x2x4z');
  for (let run = 10; run < 30; run += 1) retire(`shop/report-290000${run}-bcdfg`);
  for (const name of 'abcdefghijklmnop') retire(`noisy/${name}`);
  t.equal(namesIn(logs).length, budget.pods);
  t.strictSame(namesIn(logs).slice(0, 3), [
    'shop/web-7d9c5b6f4-x2x4z',
    'shop/report-29000028-bcdfg',
    'shop/report-29000029-bcdfg',
  ]);
  for (const name of 'qrstu') retire(`noisy/${name}`, 490 * kibibyte);
  t.ok(namesIn(logs).includes('shop/web-7d9c5b6f4-x2x4z'));
  t.ok(listKept(logs).reduce((sum, { bytes }) => sum + bytes, 0) <= budget.bytes);
});

t.test('logs that cannot be kept are removed, so that the pod ends', async (t) => {
  const directory = writePod(t.testdir({ '.deleted': 'no directory' }), 'shop/web');
  retireLogs(directory, budget);
  t.notOk(existsSync(directory));
});

t.test('workloadOfPod removes only the endings of controllers', async (t) => {
  const pods = ['my-web-7d9c5b6f4-x2x4z', 'db-0', 'agent-x2x4z', 'report-29000010-bcdfg', 'my-shell'];
  t.strictSame(pods.map(workloadOfPod), ['my-web', 'db', 'agent', 'report', 'my-shell']);
});
