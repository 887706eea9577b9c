import t from 'tap';
import { TapProgress } from './tap-progress.ts';

function read(text: string): { passed: number; failed: number; printed: string[] } {
  const printed: string[] = [];
  const progress = new TapProgress((line) => printed.push(line));
  for (const line of text.split('\n')) progress.line(line);
  return { ...progress.end(), printed };
}

const twoFiles = `TAP version 14
1..2
# Subtest: a.test.ts
    # Subtest: adds
        ok 1 - one
        ok 2 - two
        1..2
    ok 1 - adds # time=3ms
    ok 2 - left out # SKIP
    1..2
ok 1 - a.test.ts # time=1500ms

# Subtest: b.test.ts
    # Subtest: fails
        not ok 1 - equal
          ---
          found: 1
          ...
        1..1
    not ok 1 - fails # time=3ms
    1..1
not ok 2 - b.test.ts # time=7ms
`;

t.test('TapProgress counts assertions, and leaves out skipped tests and tests with subtests', async (t) => {
  const { passed, failed } = read(twoFiles);
  t.strictSame({ passed, failed }, { passed: 2, failed: 1 });
});

t.test('TapProgress prints one line for a passed file, and all output of a failed file', async (t) => {
  const { printed } = read(twoFiles);
  t.equal(printed[0], 'ok      a.test.ts  1.5 s');
  t.ok(printed.includes('          found: 1'));
  t.equal(printed.at(-1), 'FAILED  b.test.ts  0.0 s');
});

t.test('TapProgress names the slow tests of a file', async (t) => {
  const text = `# Subtest: e.test.ts
    ok 1 - quick # time=19000.5ms
    ok 2 - slow # time=21000.5ms
    1..2
ok 1 - e.test.ts # time=40001ms`;
  t.strictSame(read(text).printed, ['ok      e.test.ts  40.0 s', '          21 s  slow']);
});

t.test('TapProgress counts a file that failed without a failing assertion', async (t) => {
  const text = `# Subtest: c.test.ts
    ok 1 - fine
    1..1
not ok 1 - c.test.ts # time=30000ms
  ---
  signal: SIGTERM
  ...
`;
  const { passed, failed, printed } = read(text);
  t.strictSame({ passed, failed }, { passed: 1, failed: 1 });
  t.ok(printed.includes('  signal: SIGTERM'));
});

t.test('TapProgress prints the unfinished output of an interrupted run', async (t) => {
  const { printed } = read('# Subtest: d.test.ts\n    ok 1 - fine');
  t.ok(printed.includes('    ok 1 - fine'));
});
