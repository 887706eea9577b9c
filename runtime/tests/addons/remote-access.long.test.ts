/** Remote access through Debian's sshd, to three local nodes behind NAT and a round trip of 600 ms. */
import { randomBytes } from 'node:crypto';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t, { type Test } from 'tap';
import { openCache } from '../../../image/base/cache/cache.ts';
import { checkout } from '../../../image/base/checkout.ts';
import { openDesk } from '../../../image/fleet/sites/testing/desk.ts';
import { bucketKey } from '../../../image/fleet/testing/seaweed.ts';
import { readLocalRecipe } from '../../../image/local/up/read-local-recipe.ts';
import { writeLocalUpdate } from '../../../image/local/up/slots/pack-version.ts';
import { trivetOn } from '../../../image/local/up/testing/local-commands.ts';
import { listenIn, openBadLink, relayTo } from '../../../image/local/up/testing/site-links.ts';
import {
  busyboxImage,
  busyboxRecipe,
  kubectlWith,
  upCluster,
  withNodes,
} from '../../../image/local/up/testing/up-cluster.ts';
import { runScript } from '../../base/private-host/private-host.ts';
import { servePuts } from '../../components/bucket/testing/put-server.ts';
import { listenersOf } from '../../components/remote-access/listeners.ts';
import { formatServerConfig, formatSiteKeys } from '../../components/remote-access/relay-config.ts';
import { sshKeyOf } from '../../components/remote-access/site-key.ts';
import { formatEndpoint } from '../../peers/endpoint.ts';
import { Command, summarize } from '../../testing/command.ts';
import { kubectlCommand, trivetFrom } from '../../testing/commands.ts';
import { until } from '../../testing/until.ts';
import { relayAddress, startRelay } from './testing/ssh-relay.ts';

const timeout = 1_800_000;
t.setTimeout(timeout);
const sshdConfig = formatServerConfig('trivet-relay');
const via = `ssh://ada@${relayAddress}:443`;

await t.test(
  'a site’s key opens only its own listeners, and nothing else',
  { ...withNodes, timeout },
  async (t) => {
    const relay = await startRelay(t, sshdConfig);
    const folder = t.testdir({ known_hosts: `[${relayAddress}]:443 ${relay.hostKey}` });
    const [oslo, rome] = ['site/oslo', 'site/rome'].map((listenerName, index) => {
      const { publicKey, privateKey } = sshKeyOf(randomBytes(32));
      writeFileSync(`${folder}/${index}`, privateKey, { mode: 0o600 });
      const options = `-F none -p 443 -l trivet-relay -i ${folder}/${index} -o BatchMode=yes -o IdentitiesOnly=yes -o ExitOnForwardFailure=yes -o UserKnownHostsFile=${folder}/known_hosts`;
      const ssh = new Command('ssh', ['ssh', ...options.split(' ')], {
        prefix: relay.prefix,
        timeout: 60_000,
      });
      return { listenerName, publicKey, ssh, listeners: listenersOf(listenerName).map(formatEndpoint) };
    });
    relay.setKeys(formatSiteKeys([oslo!, rome!]).text);
    const [taken = '', free = ''] = oslo!.listeners;
    const held = oslo!.ssh.start(`-N -R ${taken}:127.0.0.1:443 ${relayAddress}`);
    t.teardown(() => void held.child.kill());
    await until('oslo listens', async () => (await relay.listening()).includes(taken));
    const asRome = async (words: string) => summarize(await rome!.ssh.run(words));
    const ownPort = rome!.listeners[0]!.split(':')[1]!;
    for (const listener of [
      taken,
      free,
      ownPort,
      `0.0.0.0:${ownPort}`,
      `${relayAddress}:${ownPort}`,
      '/tmp/socket',
    ])
      t.match(
        await asRome(`-N -R ${listener}:127.0.0.1:443 ${relayAddress}`),
        /^255 .*forwarding failed/s,
        listener,
      );
    t.match(await asRome(`-W ${taken} ${relayAddress}`), /^255 .*administratively prohibited/s);
    t.match(await asRome(`${relayAddress} echo shell`), /^255 .*open failed/s);
    t.match(await asRome(`-s ${relayAddress} sftp`), /^255 .*open failed/s);
    t.strictSame((await relay.listening()).sort(), ['0.0.0.0:443', taken, '[::]:443']);
  },
);

await t.test('an operator works with a site behind NAT', { ...withNodes, timeout }, async (t) => {
  const folder = t.testdir();
  const recipeOf = (version: number): string => {
    const file = `${folder}/shop-${version}.yaml`;
    writeFileSync(file, `extends: ${busyboxRecipe}\nversion: "${version}"\naddons: [dashboard]\n`);
    return file;
  };
  const relay = await startRelay(t, sshdConfig);
  const {
    nodes,
    network,
    paths,
    kubectl: onSite,
  } = await upCluster(t, 3, 'oslo', recipeOf(1), { hasSlots: true });
  await openBadLink(t, [network.host, relay.host], { roundTripMilliseconds: 600, lossPercent: 0 });
  await runScript(relay.host, 'ip route add 203.0.113.2 dev wan');
  await runScript(
    network.host,
    `ip address add 203.0.113.2/24 dev wan && nft 'table ip nat { chain out { type nat hook postrouting priority 100; oifname wan masquerade; }; }'`,
  );
  const bucket = new URL((await servePuts(t)).address);
  await listenIn(t, relay.host, { host: relayAddress, port: 8333 }, relayTo(Number(bucket.port)));
  const desk = await openDesk(folder, `s3:http://${relayAddress}:8333/fleet`, relay.prefix);
  const env = { ...process.env, ...bucketKey, USER: 'ada', PATH: relay.operatorPath };
  const operator = trivetFrom(path.join(checkout, 'image/main.ts')).with({
    prefix: relay.prefix,
    cwd: folder,
    env,
  });
  const listeners = async () => (await relay.listening()).filter((one) => /^127\.[1-9]/.test(one));
  const sshOf = (index: number) => runScript(nodes[index]!.host, 'pidof ssh || true');
  const untilSays = (what: () => Promise<string> | string, pattern: RegExp, seconds = 120) =>
    until(
      `the output matches ${pattern}`,
      async () => {
        const text = await what();
        return pattern.test(text) ? text : Promise.reject(new Error(text));
      },
      seconds,
    );
  const status = () => trivetOn(nodes[0]!, 'status || true');
  const enable = (settings: string) => trivetOn(nodes[0]!, `enable remote-access ${settings}`);
  const step = (name: string, body: (t: Test) => Promise<void>) =>
    t.passing() && t.test(name, { timeout }, body);

  await step('the status says what is wrong with the relay', async (t) => {
    t.equal(await sshOf(0), '');
    const wrong = sshKeyOf(randomBytes(32)).publicKey;
    await enable(`--set relay=${relayAddress}:444 --set hostKeys='${wrong}' --set open=always`);
    await untilSays(status, /relay \S+:444 cannot be reached \(ECONNREFUSED\)/);
    await enable(`--set relay=${relayAddress}:443`);
    await untilSays(status, /host key that is not in the setting hostKeys \(SHA256:/);
    await enable(`--set hostKeys='${relay.hostKey}'`);
    await untilSays(status, /refuses the site’s key\.\s+Put the output of "trivet remote-access key"/);
  });

  await step('a site without a fleet is reached once its line is on the relay', async (t) => {
    const onLink = operator.with({ prefix: ['nsenter', '--target', String(network.host.pid), '--net'] });
    relay.setKeys(
      await onLink.output(`remote-access key --server ${nodes[0]!.address} --keys ${paths.keys}`),
    );
    await until('all machines listen', async () => (await listeners()).length === 3, 240);
    const name = JSON.parse(await trivetOn(nodes[0]!, 'status --json')).clusterName;
    const words = `remote-access connect ${name} --via ${via} --keys ${paths.keys} --`.split(' ');
    t.match(await operator.output([...words, 'sh', '-c', 'echo $TRIVET_SERVER']), /^127\.0\.0\.1:\d+\n$/);
    t.match(await operator.run([...words, 'sh', '-c', 'exit 7']), { code: 7 });
    await enable('--unset open');
    await until('no machine listens', async () => (await listeners()).length === 0);
    await until('ssh has ended', async () => (await sshOf(0)) === '');
  });

  await step('the fleet learns the key from the report', async (t) => {
    t.match(await desk.trivet('fleet add oslo'), /^0 /);
    await onSite(['apply', '-f', desk.at('site-oslo/oslo/site-key.yaml')]);
    await trivetOn(nodes[0]!, 'enable fleet --set intervalSeconds=10');
    relay.setKeys(await untilSays(() => operator.output('fleet relay-keys'), / site\/oslo\n$/));
    t.strictSame(await listeners(), []);
  });
  if (!t.passing()) return;

  // This computer has never seen the site, so only the signed report vouches for its machines.
  desk.write({ 'keys/operator.key': readFileSync(`${paths.keys}/operator.key`) });
  const script = 'echo $KUBECONFIG $TRIVET_SERVER $TRIVET_DASHBOARD $TRIVET_KEYS; exec cat';
  const session = operator.start([...`fleet connect oslo --via ${via} --`.split(' '), 'sh', '-c', script]);
  t.teardown(() => void session.child.kill());
  await untilSays(() => summarize(session.said()), /^null \/\S+ 127/, 180);
  const [KUBECONFIG = '', TRIVET_SERVER, TRIVET_DASHBOARD, TRIVET_KEYS] = session
    .said()
    .out.trim()
    .split(' ');
  const trivet = operator.with({ cwd: '/', env: { ...env, TRIVET_SERVER, TRIVET_DASHBOARD, TRIVET_KEYS } });
  const kubectl = kubectlWith(KUBECONFIG, relay.prefix);
  const serverOf = (name: string) =>
    new RegExp(`${name} answers: TRIVET_SERVER=(\\S+)`).exec(session.said().err)?.[1];
  const used = nodes.find(({ name }) => serverOf(name) === TRIVET_SERVER)!;
  const fetchPage = (url: string) =>
    new Command('node', [process.execPath], {
      prefix: relay.prefix,
      env: { NODE_TLS_REJECT_UNAUTHORIZED: '0', PATH: process.env.PATH },
    }).output(['-e', 'fetch(process.argv[1]).then((answer) => answer.text()).then(console.log)', url]);
  const untilKubectl = async (what: string): Promise<void> => {
    const began = performance.now();
    await until(what, () => kubectl(['get', '--request-timeout=10s', 'namespace', 'default']), 180);
    t.comment(`${what} after ${Math.round((performance.now() - began) / 1_000)} s`);
  };

  await step(
    'kubectl exec, port-forward and the dashboard work, and each machine logs the opening',
    async (t) => {
      const server = 'mkdir /tmp/www; echo menu >/tmp/www/index.html; exec httpd -f -p 8080 -h /tmp/www';
      await kubectl([
        'run',
        'web',
        `--image=${busyboxImage}`,
        '--command',
        '--',
        '/usr/bin/busybox',
        'sh',
        '-c',
        server,
      ]);
      await kubectl(['wait', '--for=condition=Ready', 'pod/web', '--timeout=120s']);
      t.equal(await kubectl(['exec', '-i', 'web', '--', '/usr/bin/busybox', 'cat'], 'hello'), 'hello');
      const forward = kubectlCommand(KUBECONFIG)
        .with({ prefix: relay.prefix })
        .start('port-forward web 8080');
      t.teardown(() => void forward.child.kill());
      await untilSays(() => fetchPage('http://127.0.0.1:8080/'), /^menu/);
      const { link } = JSON.parse(await trivet.output('dashboard --json'));
      t.equal(new URL(link).host, TRIVET_DASHBOARD);
      t.match(await fetchPage(link), /<!doctype html>/i);
      await until('all machines answer', () => nodes.every(({ name }) => serverOf(name)), 60);
      for (const { name } of nodes)
        t.match(
          readFileSync(`${paths.logs}/${name}-agent.log`, 'utf8'),
          /^(?=.*remote access is open).*owner\/ada \(fleet request/m,
        );
    },
  );

  await step('access returns after a restart of the relay', async () => {
    await relay.stop();
    await relay.start();
    await untilKubectl('kubectl works after the restart');
    await until('all machines listen', async () => (await listeners()).length === 3, 120);
  });

  await step('an update reaches all machines, which open again after their restarts', async (t) => {
    const file = await writeLocalUpdate(await readLocalRecipe(openCache(), recipeOf(2)), folder);
    await until('the machine answers', () => trivet.output('status'), 120);
    t.comment(await trivet.with({ quotesOutput: true }).output(['update', 'install', file, '--all']));
    for (const { name } of nodes)
      await untilSays(
        () => trivet.output(`update status --json --server ${serverOf(name)} --keys ${TRIVET_KEYS}`),
        /"version": "2"/,
        300,
      );
  });

  await step(
    'access returns after the loss of a machine, whose listener the relay still holds',
    async (t) => {
      await until('all machines listen', async () => (await listeners()).length === 3, 120);
      await used.cutOff();
      await used.stop();
      t.equal((await listeners()).length, 3);
      await untilKubectl('kubectl works after the loss');
      await used.start();
      await untilSays(
        () => trivet.output('remote-access status'),
        new RegExp(`${used.name} is connected`),
        180,
      );
    },
  );

  await step('a machine without a quorum opens after a power cut, and closes on time', async (t) => {
    for (const node of nodes) await node.cutOff().then(() => node.stop());
    await used.start();
    await untilSays(() => trivet.output('remote-access status'), /is open for \d+ min/, 180);
    t.match(await trivet.run('status'), { out: /quorum/ });
    await until(
      'the relay has dropped the lost listeners',
      async () => (await listeners()).length === 1,
      180,
    );
    t.equal(await trivet.output('remote-access close'), 'Remote access is closed.\n');
    await until('no machine listens', async () => (await listeners()).length === 0);
    await untilSays(() => desk.trivet('fleet show oslo'), /quorum/);
    t.match(
      await desk.trivet(`fleet request oslo open 1 --machine ${used.name} --wait`),
      /^0 .*open for 1 min/s,
    );
    const { secondsLeft } = JSON.parse(await trivetOn(used, 'remote-access --json'));
    const began = performance.now();
    await until('the machine answers', () => trivet.output('remote-access status'), 45);
    await until('no machine listens', async () => (await listeners()).length === 0, 90);
    const late = (performance.now() - began) / 1_000 - secondsLeft;
    t.ok(Math.abs(late) < 5, `the listener has ended ${late.toFixed(1)} s after the time`);
    t.equal(await sshOf(nodes.indexOf(used)), '');
  });

  session.child.stdin?.end();
  t.comment((await session.ended).err);
  t.notOk(existsSync(KUBECONFIG));
  if (!t.passing()) t.comment(relay.log().replace(/^connect_to .*\s+/gm, ''));
});
