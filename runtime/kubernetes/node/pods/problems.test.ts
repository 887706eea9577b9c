import t from 'tap';
import { StartProblems } from './problems.ts';
import { StartError } from './start-error.ts';

t.test('the pause after a failed pull grows, and the pause after a failed sandbox does not', async (t) => {
  const pod = { metadata: { uid: 'a' } };
  const pausesAfter = (reason: string) => {
    const problems = new StartProblems(() => 0);
    return [1, 2, 3].map(() => {
      problems.add(pod, '', new StartError(reason, ''));
      return problems.of(pod).get('')?.againInMilliseconds;
    });
  };
  t.strictSame(pausesAfter('ErrImagePull'), [10_000, 20_000, 40_000]);
  t.strictSame(pausesAfter('FailedCreatePodSandBox'), [10_000, 10_000, 10_000]);
});
