import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { BackgroundFiles } from '../../base/files/background-files.ts';
import { createLog } from '../../base/logging/log.ts';
import { openRangesKeeper } from './ranges-keeper.ts';
import type { ClusterRanges } from './ranges-record.ts';

const log = createLog(() => {});
const files = new BackgroundFiles();
/** Resolves when all earlier writes have ended. */
const written = (): Promise<void> => files.remove(path.join(import.meta.dirname, 'no such file'));
const ranges: ClusterRanges = {
  pods: '10.42.0.0/16',
  services: '10.96.0.0/12',
  isShared: false,
  problem: '',
};

t.test('openRangesKeeper saves the ranges, and calls onChange after each change', async (t) => {
  const directory = t.testdir({});
  const told: ClusterRanges[] = [];
  const keeper = openRangesKeeper(directory, files, log, (next) => told.push(next));
  keeper.hear({ pods: null, services: null, isShared: false, problem: '' });
  t.equal(keeper.latest, null, 'the leader has not decided yet');
  for (const next of [ranges, ranges, { ...ranges, isShared: true }]) keeper.hear(next);
  t.same(told, [ranges, { ...ranges, isShared: true }]);
  await written();
  const again: ClusterRanges[] = [];
  openRangesKeeper(directory, files, log, (next) => again.push(next));
  t.same(again, told.slice(-1), 'a restarted node knows the ranges without its peers');
  writeFileSync(path.join(directory, 'ranges.json'), '{"pods":');
  t.equal(openRangesKeeper(directory, files, log, () => {}).latest, null, 'a damaged file is ignored');
});

t.test('openRangesKeeper uses the ranges even if it cannot save them', async (t) => {
  const directory = t.testdir({});
  const keeper = openRangesKeeper(directory, files, log, () => {});
  mkdirSync(path.join(directory, 'ranges.json.new'));
  keeper.hear(ranges);
  await written();
  t.same(keeper.latest, ranges);
});

t.test('openRangesKeeper does not wait for a disk that does not answer', async (t) => {
  const directory = t.testdir({});
  const keeper = openRangesKeeper(directory, { write: () => new Promise(() => {}) }, log, () => {});
  keeper.hear(ranges);
  t.same([keeper.latest, readdirSync(directory)], [ranges, []]);
});
