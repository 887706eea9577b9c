import { readdirSync, readFileSync } from 'node:fs';
import t, { type Test } from 'tap';
import type { FactoryAnswer } from './factory-protocol.ts';
import { runLineTest } from './line-test.ts';

async function run(t: Test, answers: (FactoryAnswer | Error)[], missing: string[][] = []) {
  const bootPartition = t.testdir({ 'line-test.url': 'http://factory/a' });
  const sent: string[] = [];
  let screen = '';
  const hasPassed = await runLineTest({
    bootPartition,
    whileWritable: async (work) => work(),
    test: async () => ({
      serial: 'a',
      version: '1',
      faults: [],
      remarks: [],
      missingDevices: missing.shift() ?? [],
    }),
    send: async (url, report) => {
      const answer = answers.shift() ?? {};
      if (answer instanceof Error) throw answer;
      const more = report.kind === 'tested' ? report.missingDevices : readdirSync(bootPartition);
      sent.push([url, report.kind, ...more].join(' '));
      return answer;
    },
    tell: (text) => {
      screen += `${text}\n`;
    },
    pauseOneSecond: async () => {},
  });
  return { hasPassed, sent, screen, bootPartition };
}

t.test('runLineTest waits for the factory, stores the bundle, and only then reports the end', async (t) => {
  const away = Array.from({ length: 30 }, () => new Error('no route'));
  const { hasPassed, sent, screen, bootPartition } = await run(
    t,
    [...away, { files: { 'trivet.yaml': 'x' } }],
    [['late']],
  );
  t.ok(hasPassed);
  t.strictSame(sent, ['http://factory/a tested', 'http://factory/a finished trivet.yaml']);
  t.equal(readFileSync(`${bootPartition}/trivet.yaml`, 'utf8'), 'x');
  t.match(screen, /Waiting for "trivet factory install".*no route\nTEST PASSED/);
});

t.test('runLineTest leaves a failed machine for another test', async (t) => {
  const { hasPassed, sent, screen, bootPartition } = await run(
    t,
    [{ failure: 'no scale' }],
    [['scale'], ['scale']],
  );
  t.notOk(hasPassed);
  t.strictSame(sent, ['http://factory/a tested scale']);
  t.strictSame(readdirSync(bootPartition), ['line-test.url']);
  t.match(screen, 'TEST FAILED: no scale.');
});
