import t from 'tap';
import * as z from 'zod';
import { parseCheckedYaml } from './checked-yaml.ts';
import { requireText } from './read-yaml.ts';
import { partialConfigSchema } from './schema.ts';

/** Returns the messages about a text, one for each fault. */
function faults(text: string, schema: z.ZodType = partialConfigSchema): string[] {
  try {
    parseCheckedYaml(text, 'a.yaml', schema, 'a configuration is a map of fields');
  } catch (error) {
    return (error as Error).message.split('\n');
  }
  return [];
}

const fence = '```';

t.test('parseCheckedYaml reports a wrong character, code fence or second document only once', async (t) => {
  const cases: readonly (readonly [string, RegExp])[] = [
    [
      'node:\n  name:\u00a0edge\nroles: {}\n',
      /^a\.yaml, line 2: a no-break space is used instead of a normal space$/,
    ],
    ['node:\n\u00a0\u00a0name: edge\n', /line 2: a no-break space is (used|at the start)/],
    ['discovery:\n  addresses:\n    -\u3000192.0.2.1\n    - b\n', /line 3: a full-width space is used/],
    ['node:\n  name: edge\u00a0\n', /line 2: a no-break space is at the end of the name or value/],
    [
      'node:\n  name: "ed\u200bge"\n',
      /line 2: the name or value contains an invisible character \(U\+200B\)/,
    ],
    ['node:\n  na\u200bme: edge\n', /line 2: the name or value contains an invisible character/],
    ['node:\n  name: “edge”\n', /line 2: the name or value has quotes of a word processor/],
    ['node：\n  name: edge\n', /line 1: a full-width colon/],
    ['roles: {}\ndiscovery:\n  addresses:\n    - a\n    – b\n', /line 5: a dash or dot of a word processor/],
    [`${fence}yaml\n${'node: {}\n'.repeat(30)}${fence}\n`, /^a\.yaml, line 1: this line belongs to the page/],
    ['roles: {}\n\tnode: {}\n', /^a\.yaml, line 2: this is not YAML: a tab is used instead of spaces$/],
    ['\tnode:\n\t\tname: a\n\tcluster:\n\t\tname: x\n', /line 1: this is not YAML: a tab is used/],
    ['roles: {}\n---\nnode: {}\n---\n', /^a\.yaml, line 2: this is not YAML: a second document begins here/],
  ];
  for (const [text, message] of cases) {
    const said = faults(text);
    t.equal(said.length, 1, JSON.stringify(text));
    t.match(said[0], message);
  }
  t.same(
    faults('# a\u00a0b “c”\nnode: { name: edge } # d\u00a0\n'),
    [],
    'comments may contain any characters',
  );
  const block = 'cluster: { name: a }\ndiscovery:\n  domain: |\n    \u00a0text\n';
  t.match(faults(block)[0], /discovery\.domain: must be a domain/, 'block texts may contain any characters');
});

t.test('parseCheckedYaml never quotes a value that may be a secret', async (t) => {
  // Texts with a secret at the right place and at wrong places.
  const secret = 'hunter2hunter2hunter2';
  const number = '1234567890123456';
  const texts = [
    `cluster: ${secret}`,
    `cluster: { name: edge, secret:${secret} }`,
    `cluster: { name: edge, secret: [${secret}] }`,
    `cluster: { name: edge, secret: { ${secret}: } }`,
    `cluster: { name: edge, ${secret}: }`,
    `cluster: { name: edge, secret: ${number} }`,
    `cluster: { name: edge, expect: ${secret} }`,
    `cluster:\n  name: edge\n  secret:${secret}`,
    `cluster:\n  name: edge\n  secret = ${secret}`,
    ...['*', '&', '!', '|', '>', '%', '@', '`', '"\\q', '}', ']', '[', '{', '- ', '? ', "'", '"'].map(
      (sign) => `cluster:\n  name: edge\n  secret: ${sign}${secret}\n`,
    ),
    `cluster: { name: edge }\n} ${secret}`,
    `cluster: { name: edge }\n...\n${secret}`,
    `%${secret}\ncluster: {}`,
    `roles: ${secret}\nnode: ${number}`,
    `${secret}: 1`,
    `operators: [${secret}]`,
    `discovery: { mdns: ${secret} }`,
    `secret: ${secret}`,
    `peers: { port: ${number} }`,
  ];
  for (const text of texts) {
    const said = faults(text).join('\n');
    t.match(said, /a\.yaml, line \d+: \S/, text);
    t.notMatch(said, /hunter2|123456/, text);
  }
  const wifi = z.strictObject({
    network: z.strictObject({ wifi: z.strictObject({ password: z.string(), ssid: z.string() }) }),
  });
  const said = faults('network: { wifi: { ssid: home, password: 12345678 } }', wifi);
  t.match(
    said[0],
    /network\.wifi\.password: must be text \(in quotes when it looks like a number\), not a number/,
  );
  t.notMatch(said[0], '12345678');
});

t.test('parseCheckedYaml names the right section for a misplaced top-level field', async (t) => {
  t.match(faults('hostname: edge-1\n')[0], /hostname: there is no such field; write "node\.name" instead/);
  t.match(
    faults('secret: 0123456789abcdef\n')[0],
    /secret: there is no such field; write "cluster\.secret" instead/,
  );
});

t.test('requireText reads UTF-16, and reports file and line of an unsupported encoding', async (t) => {
  const text = 'node:\n  name: küche\n';
  t.equal(requireText(Buffer.from(`\uFEFF${text}`, 'utf16le'), 'a.yaml'), text);
  t.throws(() => requireText(Buffer.from(text, 'latin1'), 'a.yaml'), {
    message: 'a.yaml, line 2: this file is not UTF-8; save it as UTF-8',
  });
});
