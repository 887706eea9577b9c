import t from 'tap';
import type { JournalOptions } from '../../machine/journal/read-journal.ts';
import { answerLogs, type DeviceLogOptions } from './device-log.ts';

t.test('answerLogs reads the journal on a device, and elsewhere says where the log is', async (t) => {
  const asked: JournalOptions[] = [];
  const device: DeviceLogOptions = {
    dataDirectory: t.testdir(),
    isDevice: true,
    boot: 'a'.repeat(32),
    read: async (options) => {
      asked.push(options);
      return { text: 'one\n', cursor: 's=1' };
    },
  };
  t.same(await answerLogs(device, {}), { text: 'one\n', cursor: 's=1' });
  await answerLogs(device, { unit: 'containerd', lines: 5, after: 's=1;i=2' });
  t.match(asked, [
    { choice: ['--unit=trivet.service'], after: null, lines: 1_000 },
    { choice: ['--unit=containerd.service', '--unit=trivet-containerd.service'], after: 's=1;i=2', lines: 5 },
  ]);
  t.same(await answerLogs(device, { previous: true }), { text: '', cursor: null });
  for (const [params, message] of [
    [{ unit: 'x' }, /^unit: /],
    [{ lines: -1 }, /^lines: /],
    [{ after: '--file=/etc/passwd' }, /^after: /],
  ] as const)
    await t.rejects(answerLogs(device, params), { code: 'invalid', message });
  t.equal(asked.length, 2);
  const fault = async () => Promise.reject(new Error('spawn journalctl ENOENT'));
  await t.rejects(answerLogs({ ...device, read: fault }, {}), { code: 'unreadable', message: /ENOENT/ });
  await t.rejects(answerLogs({ ...device, isDevice: false }, {}), {
    code: 'notPossible',
    message: /does not run in an image of Trivet, so its log is where it was started/,
  });
});
