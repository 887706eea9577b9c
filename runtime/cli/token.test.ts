import t from 'tap';
import { formatAnswer, readTtl, tokenCommand } from './token.ts';
import { Input } from './words/command.ts';

/** tap's types require an `Error` as the pattern. */
const usage = { exitCode: 2 } as object as Error;

t.test('readTtl reads seconds to days, and refuses invalid texts and more than a year', async (t) => {
  t.same(
    ['90s', '30m', '1h', '7d'].map((text) => readTtl(text)),
    [90, 1800, 3600, 604_800],
  );
  for (const bad of ['', '1', 'h', '0h', '-1h', '1.5h', '1w', '366d', '1h '])
    t.throws(() => readTtl(bad), usage, bad);
});

t.test('tokenCommand checks its arguments before it connects to the agent', async (t) => {
  const run = (args: string[], role = 'voter') =>
    tokenCommand('/nowhere', new Input(args, { ttl: '1h', role }));
  await t.rejects(run(['make']), { ...usage, message: /create, list, revoke/ });
  await t.rejects(run(['revoke']), { ...usage, message: /revoke ID/ });
  await t.rejects(run(['list', 'x']), usage);
  await t.rejects(run(['create'], 'king'), usage);
});

t.test(
  'formatAnswer returns just the token after one was created, and otherwise a list of all tokens',
  async (t) => {
    const base = { role: 'voter', usedBy: null, expiresInSeconds: 90 } as const;
    t.equal(formatAnswer({ created: { token: 't1-x', id: 'x', expiresInSeconds: 1 }, tokens: [] }), 't1-x');
    t.equal(
      formatAnswer({
        created: null,
        tokens: [
          { ...base, id: '0000000a' },
          { ...base, id: '0000000b', expiresInSeconds: 0 },
          { ...base, id: '0000000c', role: 'spare', usedBy: 'ffeeddccbbaa0099' },
        ],
      }),
      `0000000a  voter  unused, valid for 2 min
0000000b  voter  unused, expired
0000000c  spare  used by ffeeddccbbaa0099`,
    );
  },
);
