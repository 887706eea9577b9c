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

t.test('createLog removes credentials from the message and from nested fields', async (t) => {
  let text = '';
  const log = createLog((line) => (text += line), 'info');
  const settings = { 'manifests.sources': [{ archive: 'https://files.test/hidden/a.tar.gz?token=hidden' }] };
  log
    .child({ proxy: 'http://me:hidden@proxy.test' })
    .info({ settings }, 'https://files.test/hidden has changed');
  t.notMatch(text, 'hidden');
  t.match(text, /files\.test.* has changed proxy=http:\/\/proxy\.test settings=.*files\.test/);
});

t.test('createLog limits each field, and lets no text begin a record', async (t) => {
  let text = '';
  const log = createLog((line) => (text += line), 'info');
  log.info({ long: 'x'.repeat(1e6), many: Array(1e4).fill(1), odd: '\x1b[2J', user: 'eve' }, 'a\ntrivet: b');
  t.ok(text.length < 8_000);
  t.match(text.slice(-10), ' user=eve\n');
  t.equal(text.match(/^trivet: /gm)?.length, 1);
  t.notOk(text.includes('\x1b'));
});
