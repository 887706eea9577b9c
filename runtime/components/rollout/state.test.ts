import t from 'tap';
import { firstState, forSource } from './state.ts';

t.test('forSource keeps the highest index number only for the same source and channel', async (t) => {
  const source = { url: 'https://updates.example/', channel: 'beta' };
  const state = { ...forSource(firstState, source), indexNumber: 90 };
  t.equal(forSource(state, source).indexNumber, 90);
  t.equal(forSource(state, { ...source, channel: 'stable' }).indexNumber, 0);
  t.equal(forSource(state, { ...source, url: 'https://other.example/' }).indexNumber, 0);
});
