import t from 'tap';
import type { RolloutAnswer } from '../admin/protocol.ts';
import { formatRollout } from './rollout.ts';

const failure = 'Version 3 failed on n1.';
const answer: RolloutAnswer = {
  sources: ['http://updates.example/'],
  paused: false,
  pin: null,
  text: 'n1 installs version 4.',
  problems: [failure],
  machines: [{ name: 'n1', version: '2', state: 'good' }],
};

t.test('formatRollout shows the current step and each problem once', async (t) => {
  t.same(formatRollout(answer).slice(2), ['n1 installs version 4.', `Problem: ${failure}`]);
  t.same(formatRollout({ ...answer, text: failure }).slice(2), [`Problem: ${failure}`]);
});
