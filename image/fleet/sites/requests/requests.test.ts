/** Runs the operator's side of requests against the whole addon on three machines. */
import { cpSync } from 'node:fs';
import t from 'tap';
import { printable } from '../../../../runtime/base/terminal-output.ts';
import { Input } from '../../../../runtime/cli/words/command.ts';
import { servePuts } from '../../../../runtime/components/bucket/testing/put-server.ts';
import { runSite } from '../../../../runtime/components/fleet/testing/run-site.ts';
import { resources } from '../../../../runtime/kubernetes/client/object-ref.ts';
import { until } from '../../../../runtime/testing/until.ts';
import { readObjectRequest, readSecretRequest, readSiteRequest } from '../../../cli/request-words.ts';
import { readFleet } from '../fleet-directory.ts';
import { changeKeys } from '../keys/change-keys.ts';
import { addPerson } from '../keys/change-people.ts';
import { makePersonalKey, parsePublicKey } from '../keys/own-key.ts';
import { openAccess } from '../order-files.ts';
import { deploymentOf, makeOneSite } from '../testing/one-site.ts';
import { awaitAnswer, type WaitOptions } from './await-answer.ts';
import { fetchBundle } from './fetch-bundle.ts';
import { sendRequest } from './send-request.ts';
import { SiteFiles } from './site-files.ts';

t.setTimeout(240_000);
const bucket = await servePuts(t);
const fleet = await makeOneSite(t, bucket.address);
const site = await runSite(t, fleet.key.text);
const ofBob = `${fleet.directory}-bob`;
const pull = () => cpSync(`${fleet.directory}/fleet.json`, `${ofBob}/fleet.json`);
pull();
const bob = { name: 'bob', role: 'support', ...parsePublicKey(makePersonalKey(ofBob)) } as const;
await changeKeys(
  { directory: fleet.directory, force: false, discard: false, warn: () => {} },
  addPerson(bob),
);
pull();
const accessIn = async (directory: string) => await openAccess(directory, await readFleet(directory));
const files = new SiteFiles(await accessIn(fleet.directory), fleet.site);
const quickly = { pollMilliseconds: 30, timeoutSeconds: 60, note: () => {} };
const ofSite = (words: string, options = {}) => ({
  ...readSiteRequest(new Input([], options), words.split(' ')),
  ...quickly,
});
const ofObject = (action: string, target: string, options = {}) => ({
  ...readObjectRequest(new Input([], { namespace: 'shop', ...options }), action, [target]),
  ...quickly,
});
const ask = (options: WaitOptions, through = files) => whileRunning(awaitAnswer(through, options));
const show = async (...words: Parameters<typeof ofObject>) => (await ask(ofObject(...words))).output;
const polls = () => bucket.requests.filter((line) => line.startsWith('GET orders/oslo.request'));

async function whileRunning<Result>(work: Promise<Result>): Promise<Result> {
  let hasEnded = false;
  void Promise.allSettled([work]).then(() => {
    hasEnded = true;
  });
  await until('the command ends', () => site.tick(2).then(() => hasEnded), 100);
  return await work;
}

const { template } = deploymentOf('till').spec;
await site.client.create(resources.deployments, deploymentOf('till'));
for (const [name, ready] of [
  ['till-a', true],
  ['till-b', false],
  ['till-c', true],
] as const) {
  const metadata = { ...template.metadata, namespace: 'shop', name };
  const pod = await site.client.create(resources.pods, {
    apiVersion: 'v1',
    kind: 'Pod',
    ...template,
    metadata,
  });
  const containerStatuses = [
    { name: 'till', image: 'a', imageID: 'a', restartCount: 0, ready, state: { running: {} } },
  ];
  await site.client.update(
    resources.pods,
    { ...pod, status: { ...pod.status, containerStatuses } },
    'status',
  );
}
await until('a report', () => site.tick(20).then(() => files.findReport()));

t.test('the leader passes a request on, and the site then answers like kubectl', async (t) => {
  await sendRequest(files, ofSite('support-bundle', { machine: 'oslo-2' }));
  await t.rejects(sendRequest(files, ofSite('unpin')), /has not answered request.*--replace/);
  await site.tick(900);
  site.logOf = (pod, query) => `${pod} ${query}`;
  t.match(
    await show('logs', 'deploy/till', { previous: true, tail: 5 }),
    'till-b container=till&tailLines=5&previous=true',
  );
  t.match(site.calls[0], /^oslo-2 owner\/ada \(fleet request \d+\): status/);
  t.match(await show('get', 'po', { allNamespaces: true }), /^NAMESPACE +NAME +READY.*\nshop +till-a +1\/1/);
  t.match(await show('get', 'deployments.apps/till', { output: 'wide' }), /IMAGES.*\ntill /);
  const involvedObject = { kind: 'Deployment', namespace: 'shop', name: 'till' };
  for (const [name, year] of Object.entries({ down: 2021, up: 2020 }))
    await site.client.create(resources.events, {
      apiVersion: 'v1',
      kind: 'Event',
      metadata: { namespace: 'shop', name },
      involvedObject,
      message: `Scaled ${name}`,
      lastTimestamp: `${year}-01-01T00:00:00Z`,
    });
  await ask(ofObject('restart-workload', 'deploy/till'));
  t.match(
    await show('describe', 'deploy/till'),
    /restartedAt.*\nPods:.*till-c.*\nEvents:.*Scaled up.*Scaled down/s,
  );
  await t.rejects(show('restart-workload', 'pod/till-a'), /no workload would replace it/);
  await t.rejects(show('get', 'podz'), /did you mean pods/);
  t.ok(
    (await whileRunning(fetchBundle(files, ofSite('support-bundle')))).archive,
    'a replaced bundle is made again',
  );
});

t.test('answers are bounded, hide Secrets, and cannot control the terminal', async (t) => {
  const metadata = { namespace: 'shop', name: 'pin', annotations: { copy: 'sesame' } };
  await site.client.create(resources.secrets, {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata,
    data: { pin: btoa('sesame') },
  });
  for (const output of [
    await show('get', 'secrets', { output: 'json' }),
    await show('describe', 'Secret/pin'),
  ])
    t.match(output, /^(?!.*(sesame|c2VzYW1l)).*pin"?: "?\(hidden\)/s);
  site.logOf = (_, query) => `${`${'x'.repeat(8_000)}\n`.repeat(Number(query.get('tailLines')))}end`;
  t.match(await ask(ofObject('logs', 'till-a')), { output: /end$/, text: /Only the last 100 lines/ });
  for (const target of ['nodes/oslo-1/proxy', 'pods/..'])
    t.throws(() => ofObject('get', target), /Name one object|must be one name/);
  t.equal(printable('\x1b[31ma\tb\r\n\x1b]0;c\x07\x9b'), 'a\tb\n\\u001b]0;c\\u0007\\u009b');
});

t.test('the site checks the signer’s role, and only the asker can open an answer', async (t) => {
  const access = await accessIn(ofBob);
  const own = new SiteFiles(access, fleet.site);
  t.match((await ask(ofObject('get', 'ns'), own)).output, 'shop');
  t.equal(await files.answer(), null);
  await t.rejects(ask(ofSite('unpin'), own), /needs the role operator, but bob/);
  const mistaken = new SiteFiles({ ...access, person: { ...bob, role: 'operator' } }, fleet.site);
  await t.rejects(ask(ofSite('unpin'), mistaken), /the site knows bob as support/);
  t.notMatch(site.calls.join(), 'bob');
});

t.test('only a publisher reads a generated value, and the report has only the request', async (t) => {
  await site.client.create(resources.secrets, {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { namespace: 'shop', name: 'db', annotations: { 'trivet/generated': 'password,url' } },
    stringData: { password: 'sésame', url: 'b', other: 'c' },
  });
  const read = (word: string, through = files) =>
    ask({ ...readSecretRequest(new Input([], { namespace: 'shop' }), [word]), ...quickly }, through);
  const access = await accessIn(ofBob);
  t.equal((await read('db/password')).output, 'sésame');
  t.equal(await new SiteFiles(access, fleet.site).answer(), null);
  await t.rejects(read('db/other'), /generated keys of db: password, url/);
  await t.rejects(read('pin/pin'), /has not generated the Secret pin/);
  await t.rejects(
    read('db/password', new SiteFiles(access, fleet.site)),
    /needs the role publisher, but bob/,
  );
  const mistaken = new SiteFiles({ ...access, person: { ...bob, role: 'publisher' } }, fleet.site);
  await t.rejects(read('db/password', mistaken), /the site knows bob as support/);
  await site.tick(20);
  const report = await files.report();
  const done = report.requests?.filter(({ action, state }) => action === 'secret' && state === 'done');
  t.has(done, [{ by: 'owner/ada', target: 'secret/db password -n shop' }]);
  t.notMatch(JSON.stringify(report), /sésame/);
});

for (const conditions of ['obeyed', 'ignored', 'refused'] as const)
  t.test(`two changes at once both run once, if conditions are ${conditions}`, async (t) => {
    [bucket.conditions, site.calls] = [conditions, []];
    const pin = (version: string) =>
      awaitAnswer(new SiteFiles(files.access, fleet.site), ofSite(`pin ${version}`));
    t.match(await whileRunning(Promise.all(['1', '2'].map(pin))), [{ text: /above 1/ }, { text: /above 2/ }]);
    t.equal(site.calls.length, 2);
  });

t.test('a running backup holds up no other request, and the report names its signer', async (t) => {
  const backup = Promise.withResolvers();
  site.answer = () => backup.promise;
  await site.tick(20);
  await sendRequest(files, ofSite('backup', { replace: true }));
  t.match(await show('get', 'ns'), 'shop');
  t.has(
    (await files.report()).requests?.find(({ action }) => action === 'backup'),
    { by: 'owner/ada', state: 'running' },
  );
  backup.resolve({});
});

t.test('quick polls end in spite of a replay, and then only the leader polls', async (t) => {
  const earlier = bucket.files.get('orders/oslo.request')!;
  await ask({ ...ofSite('unpin'), stayMinutes: 9_999 });
  await site.tick(3_500);
  bucket.files.set('orders/oslo.request', earlier);
  for (const seconds of [20, 100, 900]) await site.tick(seconds);
  bucket.requests.length = 0;
  for (const seconds of [20, 20, 900]) await site.tick(seconds);
  await until('a poll', () => polls().length > 0);
  t.strictSame(polls(), ['GET orders/oslo.request 304']);
  bucket.files.set('orders/oslo.request', earlier.subarray(1));
  await site.tick(900);
  t.strictSame(site.machines.get('oslo-1')!.problems!(), [], 'a request that cannot be opened is no problem');
});

t.test('a machine without a quorum polls by itself', async (t) => {
  site.resign();
  [site.cluster.hasLeader, site.calls] = [false, []];
  await sendRequest(files, ofSite('restart', { machine: 'oslo-3' }));
  t.match(await until('a restart', () => site.tick(20).then(() => site.calls[0])), /^oslo-3 .*system.power/);
});
