import t from 'tap';
import { createLog } from './log.ts';

t.test('createLog prints the message of an error, and none of its fields', async (t) => {
  const lines: string[] = [];
  const log = createLog((line) => void lines.push(line), 'info');
  log.warn({ error: Object.assign(new Error('the disk is full'), { request: 'secret' }) }, 'it failed');
  log.child({ part: 'dns' }).warn({ error: new Error('closed') }, 'it failed');
  log.warn({ error: null }, 'it failed');
  t.strictSame(lines, [
    'trivet: warning: it failed error="the disk is full"\n',
    'trivet: warning: it failed part=dns error=closed\n',
    'trivet: warning: it failed\n',
  ]);
});
