import t, { type Test } from 'tap';
import type { LogsAnswer } from '../admin/protocol.ts';
import { type LogSource, type LogsOptions, printLogs } from './logs.ts';

const usual: LogsOptions = { unit: 'agent', follow: false, lines: 10, previous: false };

/** Prints a log from a source that gives these answers in turn, and then refuses. */
async function print(t: Test, options: Partial<LogsOptions>, answers: readonly (LogsAnswer | Error)[]) {
  const asked: Record<string, unknown>[] = [];
  const left = [...answers];
  const open = async (): Promise<LogSource> => ({
    ask: async (params) => {
      asked.push(params);
      const answer = left.shift() ?? new Error('the end');
      if (answer instanceof Error) throw answer;
      return answer;
    },
    close: () => {},
  });
  // tap writes its results to the same stream, so make assertions only after `restore`.
  const captured = [process.stdout, process.stderr].map((stream) => t.capture(stream, 'write'));
  const error = await printLogs(open, { ...usual, ...options }).catch((reason: unknown) => reason);
  const [out, err] = captured.map((calls) => {
    calls.restore();
    return calls()
      .map(({ args }) => args[0])
      .join('');
  });
  return { asked, out, err, error };
}

t.test('printLogs follows a log, even after a lost connection', async (t) => {
  const lost = Object.assign(new Error('gone'), { code: 'closed' });
  const part = (text: string, cursor: string): LogsAnswer => ({ text, cursor });
  const answers = [part('one\n', 'a'), lost, part('two\n', 'b')];
  const { asked, out, err, error } = await print(t, { follow: true }, answers);
  t.match(error, { message: 'the end' });
  t.equal(out, 'one\ntwo\n');
  t.match(err, /the connection was lost: waiting until the machine answers again/);
  t.has(asked, [{ lines: 10 }, { after: 'a' }, { after: 'a' }, { after: 'b' }]);
});

t.test('printLogs fails if nothing was saved before the last start', async (t) => {
  const { error } = await print(t, { previous: true }, [{ text: '', cursor: null }]);
  t.match(error, { exitCode: 1, message: /No messages/ });
});
