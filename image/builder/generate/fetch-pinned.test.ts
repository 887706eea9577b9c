import { readFileSync } from 'node:fs';
import t from 'tap';
import { mockHost, mockPackage, startMirror } from '../packages/testing/mock-mirror.ts';
import { fetchPinned } from './fetch-pinned.ts';

t.test('fetchPinned goes on after Debian has replaced a package', async (t) => {
  const [mirror, host] = [await startMirror(t), mockHost(t)];
  mirror.files.set('/debian/pool/new.deb', 'new');
  mirror.files.set('/archive/debian/20270101T000000Z/pool/old.deb', 'old');
  const warnings: string[] = [];
  const read = (version: string, variables = {}) =>
    fetchPinned(
      host.cache,
      { ...mockPackage('old'), version: '0.32.3-1' },
      {
        offline: false,
        apt: async () => ({ mirrors: host.mirrors({ ...mirror.variables, ...variables }) }),
        findCurrent: async () => ({ ...mockPackage('new'), version }),
        warn: (text) => warnings.push(text),
      },
    ).then((file) => readFileSync(file, 'utf8'));
  t.equal(await read('0.32.3-1+deb13u1'), 'new');
  t.match(warnings, [/0\.32\.3-1\+deb13u1 takes its place/]);
  await t.rejects(read('0.33.0-1'), { message: /^(?!.*--).*set TRIVET_SNAPSHOT/ }, 'another API is refused');
  t.equal(await read('0.33.0-1', { TRIVET_SNAPSHOT: mirror.url }), 'old', 'the advice works');
});
