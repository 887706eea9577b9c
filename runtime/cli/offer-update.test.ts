import t from 'tap';
import { openUpdateFile } from './offer-update.ts';

t.test('openUpdateFile says what is wrong with a file that cannot be an update', async (t) => {
  const directory = t.testdir({ 'empty.update': '' });
  await t.rejects(openUpdateFile(`${directory}/empty.update`), /empty\.update is empty: copy/);
  await t.rejects(openUpdateFile(`${directory}/absent.update`), /there is no such file/);
  await t.rejects(openUpdateFile(directory), /is not a file/);
});
