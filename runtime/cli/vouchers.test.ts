import t from 'tap';
import type { AdminClient } from '../admin/client.ts';
import { formatVouchers, vouchersCommand } from './vouchers.ts';
import { Input } from './words/command.ts';

const key = { key: `k1.${'A'.repeat(43)}`, fingerprint: '0123456789abcdef0123456789abcdef' };

t.test('formatVouchers shows the claimed batch, the state of each voucher, and the batch keys', async (t) => {
  const one = { serial: null, usedBy: null, usedByName: null };
  const vouchers = [
    {
      ...one,
      id: '1a2b-3c4d-5e6f',
      name: 'pos-0001',
      state: 'used' as const,
      usedBy: 'aa',
      usedByName: 'n1',
    },
    { ...one, id: '2a2b-3c4d-5e6f', name: 'pos-0002', state: 'never seen' as const },
    { ...one, id: '3a2b-3c4d-5e6f', name: null, state: 'refused' as const },
    { ...one, id: '4a2b-3c4d-5e6f', name: null, state: 'used' as const, usedBy: 'bb' },
  ];
  t.equal(
    formatVouchers({ claimed: '0a1b2c3d', keys: [key], vouchers }),
    [
      'The batch 0a1b2c3d was claimed.',
      '1a2b-3c4d-5e6f  pos-0001  used by n1 (aa)',
      '2a2b-3c4d-5e6f  pos-0002  never seen',
      '3a2b-3c4d-5e6f            refused',
      '4a2b-3c4d-5e6f            used by a node that is gone (bb)',
      'batch key 0123456789abcdef0123456789abcdef: its vouchers admit machines',
    ].join('\n'),
  );
  t.match(formatVouchers({ claimed: null, keys: [], vouchers: [] }), /^No batch is trusted, /);
});

t.test('vouchersCommand checks its arguments before it connects to the agent', async (t) => {
  const file = t.testdir({ 'claim.json': '{}' });
  const agent = '/nonexistent.sock';
  for (const [action, word, message] of [
    ['lose', undefined, /vouchers lose: .* use one of list, refuse, allow, claim/],
    ['refuse', undefined, /Usage: trivet vouchers refuse ID/],
    ['list', 'x', /Usage: trivet vouchers$/],
    ['refuse', 'xyz', /"xyz" is not a voucher id: .* 12 digits/],
  ] as const) {
    await t.rejects(vouchersCommand(agent, new Input(word ? [action, word] : [action], {})), {
      message,
      exitCode: 2,
    });
  }
  await t.rejects(vouchersCommand(agent, new Input(['claim', `${file}/absent.json`], {})), {
    message: /absent\.json cannot be read: there is no such file\.$/,
    exitCode: 1,
  });
  await t.rejects(vouchersCommand(agent, new Input(['claim', `${file}/claim.json`], {})), /No agent answers/);
  await t.rejects(vouchersCommand(agent, new Input(['refuse', '1A2B-3C4D-5E6F'], {})), /No agent answers/);
});

t.test('vouchersCommand gives the claim of a batch more time than other requests', async (t) => {
  const file = t.testdir({ 'claim.json': '{}' });
  const limits: unknown[] = [];
  const client = {
    request: async (_method: string, _params: object, limit: object) => {
      limits.push(limit);
      throw new Error('stopped');
    },
    close: () => {},
  };
  const agent = async () => client as unknown as AdminClient;
  await t.rejects(vouchersCommand(agent, new Input(['claim', `${file}/claim.json`], {})), /stopped/);
  await t.rejects(vouchersCommand(agent, new Input(['list'], {})), /stopped/);
  t.same(limits, [{ timeoutMilliseconds: 600_000 }, {}]);
});
