import t from 'tap';
import { untilAddonsWork } from './addon-trial.ts';

t.test('untilAddonsWork gives up after the time of --timeout', async (t) => {
  await t.rejects(
    untilAddonsWork(async () => 'the addon a fails', 1),
    /addon a fails.* after 1 s.*--timeout/,
  );
});
