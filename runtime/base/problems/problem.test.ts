import t from 'tap';
import { problemOf, redactProblem } from './problem.ts';
import { listedProblems, warnedOf } from './sentences.ts';

const text = 'https://files.test/hidden/a.tar.gz answers 404. Check https://files.test/?token=hidden.';

t.test('a problem names only the server of a URL, also in its key', async (t) => {
  const problem = problemOf('SourceNotFetched', 'Source a', text);
  t.equal(problem.title, 'https://files.test/(removed) answers 404.');
  t.notMatch(JSON.stringify([problem, listedProblems('BackupFailed', 'a', [text])]), 'hidden');
});

t.test('a problem that another member sends is redacted for the status, alerts and reports', async (t) => {
  const heard = { ...problemOf('SourceNotFetched', 'Source a', ''), title: text };
  t.notMatch(JSON.stringify([warnedOf([heard]), redactProblem(heard)]), 'hidden');
});

t.test('problemOf limits its texts', async (t) => {
  t.ok(problemOf('SourceNotFetched', 'Source a', 'x'.repeat(1e6)).title.length <= 4_000);
});
