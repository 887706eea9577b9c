import { spawnSync } from 'node:child_process';
import t from 'tap';
import { flags, followLoad, withoutPretenuring } from './v8-flags.ts';

t.test('a node is busy from the first busy period, until 30 periods in a row are calm', async (t) => {
  const changes: string[] = [];
  const onPeriod = followLoad((load) => changes.push(load));
  const changesIn = (periods: number, isBusy: boolean): string[] => {
    for (let period = 0; period < periods; period += 1) onPeriod(isBusy);
    return changes.splice(0);
  };
  t.same(changesIn(100, false), []);
  t.same(changesIn(1, true), ['busy']);
  t.same(changesIn(29, false), []);
  t.same(changesIn(5, true), []);
  t.same(changesIn(30, false), ['idle']);
  t.same(changesIn(100, false), []);
  t.same(changesIn(1, true), ['busy']);
  t.same(changesIn(13, true), [], 'the periods of the earlier load do not count');
  t.same(changesIn(29, false), []);
  t.same(changesIn(1, true), ['lasting'], 'the load lasts from its fifteenth busy period');
  t.same(changesIn(100, true), []);
  t.same(changesIn(30, false), ['idle']);
});

t.test('this version of V8 knows the flags, and has the same defaults', async (t) => {
  const { stdout } = spawnSync(process.execPath, ['--v8-options'], { encoding: 'utf8' });
  const defaults = new Set(Array.from(stdout.matchAll(/default: (\S+)/g), ([, flag]) => flag));
  for (const { name, idle } of flags) t.ok(defaults.has(`${name}=${idle}`), name);
  t.ok(defaults.has(withoutPretenuring.replace('--no-', '--')));
});
