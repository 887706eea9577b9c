import { statSync } from 'node:fs';
import t from 'tap';
import { provideLocalSecret } from './cluster-record.ts';

t.test('provideLocalSecret keeps one private secret for each user, and replaces a damaged one', async (t) => {
  const folder = t.testdir({ ada: {}, bob: { 'local-secret': 'short' } });
  const [ada, bob] = ['ada', 'bob'].map((user) => provideLocalSecret(`${folder}/${user}`));
  t.equal(provideLocalSecret(`${folder}/ada`), ada);
  t.match(bob, /^[\da-f]{32}$/);
  t.not(ada, bob);
  t.equal(statSync(`${folder}/ada/local-secret`).mode & 0o777, 0o600);
});
