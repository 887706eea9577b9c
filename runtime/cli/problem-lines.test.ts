import t from 'tap';
import { problemOf } from '../base/problems/problem.ts';
import { statusOf } from '../components/problems/testing/statuses.ts';
import { formatProblems } from './problem-lines.ts';

t.test('formatProblems adds code, time, command and log, without control characters', async (t) => {
  const fields = { title: 'It is down.', command: 'kubectl logs a', since: 1e12, log: 'one\u001b[2J\ntwo\n' };
  t.same(formatProblems(statusOf('node-1', [problemOf('ApplicationDown', 'Pod a', fields), 'Old.'])), [
    'warning:   It is down.',
    '           ApplicationDown, critical, since 2001-09-09 01:46 UTC. See: kubectl logs a',
    '           | one\\u001b[2J',
    '           | two',
    'warning:   Old.',
    '           MetricsPortClosed',
  ]);
});
