import t from 'tap';
import { checkUnlessPassed } from './remember-check.ts';

t.test('checkUnlessPassed repeats only checks with other inputs, or with something to report', async (t) => {
  const log: string[] = [];
  const say = (text: string): void => void log.push(text);
  const context = { cache: { directory: t.testdir() }, warn: say, fault: say };
  for (const input of ['good', 'good', 'other', 'bad', 'bad'])
    await checkUnlessPassed(context, input, async ({ fault }) => (input === 'bad' ? fault : say)(input));
  t.strictSame(log, ['good', 'other', 'bad', 'bad']);
});
