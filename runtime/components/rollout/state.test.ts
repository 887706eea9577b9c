import t from 'tap';
import { firstState, forSource, readState } from './state.ts';

t.test('forSource keeps the highest index number only for the same source and channel', async (t) => {
  const source = { url: 'https://updates.example/', channel: 'beta' };
  const state = { ...forSource(firstState, source), indexNumber: 90 };
  t.equal(forSource(state, source).indexNumber, 90);
  t.equal(forSource(state, { ...source, channel: 'stable' }).indexNumber, 0);
  t.equal(forSource(state, { ...source, url: 'https://other.example/' }).indexNumber, 0);
});

t.test('readState opens a state whose entries have no kind, and whose turn has no baseline', async (t) => {
  const entry = { node: 'a', version: '2', reason: 'It is away.' };
  const turn = { node: 'b', version: '2', phase: 'drain', file: { path: 'x', sizeBytes: 1, sha256: 'y' } };
  const failures = [
    entry,
    { ...entry, before: { baseline: {}, offline: [] } },
    { ...entry, node: 'this site' },
  ];
  t.has(readState(JSON.stringify({ format: 1, pin: '3', turn, failures, skipped: [entry] })), {
    pin: '3',
    turn: { ...turn, before: 'unknown' },
    failures: [{ kind: 'fellBack' }, { kind: 'absent' }, { kind: 'rejected' }],
    skipped: [{ kind: 'notInstalled' }],
  });
});
