import { execFileSync } from 'node:child_process';
import { appendFileSync, chmodSync, existsSync, globSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import t from 'tap';
import { checkout } from '../../image/base/checkout.ts';
import { type Check, listChecks } from './checks.ts';
import { hashOfCode } from './code-hash.ts';
import { judge } from './judge.ts';
import type { KnownFault } from './known-faults.ts';
import { rotatingEndings } from './levels.ts';
import { requirePackagedQemu } from './packaged-qemu.ts';
import { addResult, elapsedSeconds, type Result, readRecord } from './record.ts';
import { replacements } from './replacements.ts';
import { chooseChecks, runChecks } from './schedule.ts';
import { decideVerdict } from './verdict.ts';

const checks: Check[] = ['a', 'ab', 'c', 'ALONE', 'e'].map((name) => ({
  name,
  words: [],
  source: null,
  isAlone: name === 'ALONE',
  needsLab: false,
  load: 1,
  isExhaustive: false,
}));

t.test('listChecks has every script that tests, and finds its program', async (t) => {
  const { scripts } = JSON.parse(readFileSync(path.join(checkout, 'package.json'), 'utf8'));
  const all = listChecks({ longFiles: [], recipes: ['cloud-x86_64'], scripts });
  const testing = Object.keys(scripts).filter((name) =>
    /^(test(?!:long)|simulate|faults|powercut|demo)/.test(name),
  );
  t.strictSame([...new Set(all.map(({ name }) => name.split(' ')[2]))].sort(), testing.sort());
  for (const { words } of all) t.ok(existsSync(path.join(checkout, words[0]!)), words[0]!);
});

t.test('judge passes only what has run completely', async (t) => {
  const of = (output: string, failure: string | null = null, isFile = true) =>
    Object.values(judge(isFile, { output, failure })).join(': ');
  t.equal(of('ok 1 - a\n'), 'passed: ');
  t.equal(of('    ok 1 - a\n    ok 2 - b # SKIP needs helm\nok 1 - both\n'), 'skipped: needs helm');
  t.equal(of('1..0 # SKIP needs root\n'), 'skipped: needs root');
  t.equal(of('ok 1 - a # SKIP\n'), 'skipped: no reason is given');
  t.equal(of(''), 'failed: it has asserted nothing');
  t.equal(of('ok 1 - a\n', 'ended with SIGKILL'), 'failed: ended with SIGKILL');
  t.equal(of('not ok 1 - no record is lost\n'), 'failed: no record is lost');
  t.equal(of('SKIPPED a.test.ts: needs root\n', null, false), 'skipped: a.test.ts: needs root');
  t.equal(of('    not ok 1 - a\n    not ok 2 - b\nnot ok 1 - both\n'), 'failed: a,b');
  t.equal(of('FLAKY   a.test.ts\n', null, false), 'failed: a.test.ts');
  t.equal(of('', null, false), 'passed: ');
});

const passed: Result = {
  code: 'c',
  check: 'a',
  outcome: 'passed',
  seconds: 3,
  date: 'd',
  seed: '1',
  qemu: '7',
  remarks: [],
};
const failed = (...remarks: string[]): Result => ({ ...passed, outcome: 'failed', remarks });

t.test('the record keeps every result, and shows changes by hand', async (t) => {
  const file = path.join(t.testdir(), 'record.tsv');
  const results = [failed('one\ttwo\nthree'), passed];
  for (const result of results) addResult(file, result);
  t.strictSame(readRecord(file), results);
  const text = readFileSync(file, 'utf8');
  addResult(`${file}.other`, passed);
  appendFileSync(file, readFileSync(`${file}.other`));
  t.equal(readRecord(file).length, 3, 'the rows of another computer can be appended');
  writeFileSync(file, text.replace('failed', 'passed'));
  t.throws(() => readRecord(file), /line 2 was not written by the check/);
  writeFileSync(file, text.replace(/.*failed.*\n/, ''));
  t.throws(() => readRecord(file), /line 2 follows a row that was removed/);
});

t.test('a pass erases no failure, and a known fault hides no other', async (t) => {
  const fault = { name: 'twice', check: 'a', failure: /ran twice/, isCertain: false };
  const of = (record: Result[], ...faults: KnownFault[]) => decideVerdict(passed, record, faults).state;
  t.equal(of([failed('ran twice'), passed]), 'failed');
  t.equal(of([failed('ran twice'), passed], fault), 'known');
  t.equal(of([failed('ran twice', 'lost')], fault), 'failed');
  t.equal(of([failed('ran twice')], { ...fault, check: 'b' }), 'failed');
  t.equal(of([passed], { ...fault, isCertain: true }), 'failed');
  t.equal(of([{ ...failed('lost'), code: 'before the fix' }, passed]), 'passed');
});

t.test('a changed product file needs new results, and a changed document does not', async (t) => {
  const cwd = t.testdir({ runtime: { 'main.ts': '' }, 'qemu-tests': { release: { results: {} } } });
  execFileSync('git', ['init', '--quiet'], { cwd });
  const record = [{ ...passed, code: hashOfCode(cwd) }];
  const stateAfter = (file: string, text: string) => {
    writeFileSync(path.join(cwd, file), text);
    return decideVerdict({ check: 'a', code: hashOfCode(cwd) }, record, []).state;
  };
  t.equal(stateAfter('README.md', 'new'), 'passed');
  t.equal(stateAfter('qemu-tests/release/results/1.tsv', 'new'), 'passed');
  t.equal(stateAfter('runtime/main.ts', 'throw 1'), 'not run');
  t.equal(stateAfter('runtime/main.ts', ''), 'passed');
  t.equal(stateAfter('runtime/new.ts', ''), 'not run');
});

t.test('requirePackagedQemu refuses a private QEMU', async (t) => {
  const bin = t.testdir({ 'qemu-system-x86_64': '#!/bin/sh\n' });
  chmodSync(`${bin}/qemu-system-x86_64`, 0o755);
  t.throws(() => requirePackagedQemu({ PATH: `${bin}:${process.env.PATH}` }), /is not that of Debian/);
});

t.test('chooseChecks gives each check to one shard, and prefers a whole name', async (t) => {
  const of = (filters: string[], shard = '1/1') =>
    chooseChecks(checks, filters, shard)
      .map(({ name }) => name)
      .join();
  t.strictSame([of([], '1/2'), of([], '2/2'), of(['a']), of(['b', 'e'])], ['a,c,e', 'ab,ALONE', 'a', 'ab,e']);
  t.throws(() => of(['x']), /no check has "x"/);
  t.throws(() => of([], '3/2'), /--shard 3\/2/);
});

t.test('runChecks limits the jobs, leaves a large check alone, and can be stopped', async (t) => {
  const traceOf = async (maxEvents: number, chosen = checks): Promise<string> => {
    const events: string[] = [];
    const run = async ({ name }: Check): Promise<void> => {
      events.push(`+${name}`);
      await nextTurn();
      events.push(`-${name}`);
    };
    await runChecks(chosen, { jobs: 2, run, mayStart: () => events.length < maxEvents });
    return events.join(' ');
  };
  t.equal(await traceOf(99), '+a +ab -a +c -ab -c +ALONE -ALONE +e -e');
  t.equal(await traceOf(2), '+a +ab -a -ab');
  const withLab = checks.map((check) => ({ ...check, needsLab: check.name.startsWith('a') }));
  t.equal(await traceOf(99, withLab), '+a +c -a +ab -c -ab +ALONE -ALONE +e -e', 'there is one lab');
});

t.test('elapsedSeconds counts checks beside each other once, and no pause', async (t) => {
  const ran = (start: number, end: number) => ({
    ...passed,
    date: new Date(end * 1000).toISOString(),
    seconds: end - start,
  });
  t.equal(elapsedSeconds([ran(2, 4), ran(0, 10), ran(5, 12), ran(100, 103)]), 15);
});

t.test('each name in the rotation means one file, and no replacement is among them', async (t) => {
  const files = globSync('{image,runtime,qemu-tests}/**/*.long.test.ts', { cwd: checkout });
  for (const ending of rotatingEndings)
    t.equal(files.filter((file) => file.endsWith(ending)).length, 1, ending);
  for (const {
    test,
    edit: [file, right],
  } of replacements) {
    t.notOk(
      rotatingEndings.some((ending) => test.endsWith(ending)),
      `${test} is in the gate`,
    );
    t.ok(
      readFileSync(path.join(checkout, 'runtime', file), 'utf8').includes(right),
      `${file} can get its fault`,
    );
  }
});
