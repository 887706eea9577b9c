import t from 'tap';
import { builderCommand } from '../../runtime/testing/commands.ts';
import { mockHost, serve, startMirror } from '../builder/packages/testing/mock-mirror.ts';

t.setTimeout(180_000);

t.test('trivet build explains wrong mirrors and options', async (t) => {
  const { root } = mockHost(t);
  const { variables } = await startMirror(t);
  const portal = await serve(t, (_, response) => response.end('<html>Log in</html>'));
  const env = { XDG_CACHE_HOME: root, XDG_CONFIG_HOME: root, PATH: root, ...variables };
  const { run } = builderCommand.with({ env, cwd: root });
  for (const [words, code, err] of [
    [[], 1, /no valid signature by Debian\nName a mirror .*\n$/],
    [['--mirror', portal], 1, /open a browser and log in\n/],
    [['--security-mirror', 'no'], 2, /^trivet: --security-mirror: expected an address .*\n$/],
    [['--inputs', root], 2, /^trivet: --inputs needs --lock\. See: trivet build --help\n$/],
  ] as const)
    t.match(await run(['build', 'cloud-x86_64', '--development', ...words]), { code, err });
});
