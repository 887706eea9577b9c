import { rootCertificates } from 'node:tls';
import t from 'tap';
import { formatChange, formatSettings, readValue, settingsCommand } from './settings.ts';
import { Input } from './words/command.ts';

/** tap's types require an `Error` as the pattern. */
const usage = (message: RegExp) => ({ exitCode: 2, message }) as object as Error;

t.test('readValue accepts sizes as Kubernetes writes them', async (t) => {
  t.equal(readValue('datastore.spaceLimitBytes', '1Gi'), 2 ** 30);
  t.equal(readValue('datastore.spaceLimitBytes', '1.5G'), 1.5e9);
  t.equal(readValue('datastore.spaceLimitBytes', '2000000'), 2e6);
  t.throws(() => readValue('datastore.spaceLimitBytes', '1Gibi'), { exitCode: 2 } as never);
});

t.test('readValue parses values as a configuration file does', async (t) => {
  t.equal(readValue('roles.voters', '5'), 5);
  t.equal(readValue('cluster.certificateHours', '0.5'), 0.5);
  t.same(readValue('cluster.enrolment.serials', '[A-1, "7"]'), ['A-1', '7']);
});

t.test('readValue refuses settings that the cluster does not have, and wrong values', async (t) => {
  const cases: readonly (readonly [string, string, RegExp])[] = [
    ['roles.voters', '4', /^roles\.voters: must be odd: .* Nothing was changed\.$/],
    ['roles.voters', 'five', /^roles\.voters: must be a number, not the text "five"/],
    ['roles.voters', '', /^roles\.voters: must be a number, not empty/],
    ['roles.standbys', '8', /^roles\.standbys: must be at most 7/],
    ['cluster.enrolment.serials', '7', /^cluster\.enrolment\.serials: must be a list/],
    ['roles.voters', '[', /^roles\.voters: this is not YAML/],
    ['roles.vaters', '5', /did you mean "roles\.voters"\?/],
    ['node.name', 'x', /set on each machine/],
    ['cluster.secret', 'a secret that is long enough', /the cluster has no setting "cluster\.secret"/],
  ];
  for (const [key, written, message] of cases)
    t.throws(() => readValue(key, written), usage(message), key + written);
});

t.test('settingsCommand checks its arguments before it connects to the agent', async (t) => {
  const run = (operation: 'set' | 'unset' | 'settings', words: string[]) =>
    settingsCommand(operation, '/nowhere', new Input([operation, ...words], {}));
  await t.rejects(run('set', ['roles.voters']), usage(/config set KEY VALUE/));
  await t.rejects(run('unset', []), usage(/config unset KEY/));
  await t.rejects(run('settings', ['x']), usage(/Usage: trivet config settings/));
  await t.rejects(run('settings', []), /No agent answers at \/nowhere/);
});

t.test('formatChange and formatSettings say when a setting takes effect, or that none is set', async (t) => {
  const settings = [
    { key: 'roles.voters', value: 5, takes: 'now' },
    { key: 'datastore.keepRevisions', value: 5_000, takes: 'nextStart' },
    { key: 'of.a.newer.version', value: ['a', { b: 1 }], takes: null },
  ] as const;
  t.equal(formatChange({ settings }, 'roles.voters'), 'roles.voters is 5 in the whole cluster now.\n');
  t.match(formatChange({ settings }, 'datastore.keepRevisions'), /each node uses it from its next start on/);
  t.match(
    formatChange({ settings: [] }, 'roles.voters'),
    /not set in the cluster any more: .* from now on\.\n/,
  );
  t.match(formatChange({ settings: [] }, 'datastore.keepRevisions'), /from its next start on/);
  t.equal(
    formatSettings({ settings }),
    `roles.voters: 5
datastore.keepRevisions: 5000  # used by each node from its next start on
of.a.newer.version: [ a, { b: 1 } ]  # unknown to this version, which keeps it unchanged
`,
  );
  t.match(
    formatSettings({ settings: [] }),
    /^No setting is set in the cluster\. Possible settings: roles\.voters, /,
  );
});

t.test('readValue reads the CA of a registry from a file', async (t) => {
  const ca = rootCertificates[0]!;
  const directory = t.testdir({ 'ca.pem': ca });
  t.same(readValue('registries', `[{ host: a, ca: "${directory}/ca.pem" }]`), [{ host: 'a', ca }]);
  t.throws(() => readValue('registries', '[{ host: a, ca: no.pem }]'), {
    message: /^registries: ca: "no.pem" is not a readable/,
  });
});
