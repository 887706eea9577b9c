/** The addon `load-balancer` and `cluster.address` on three local nodes. */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import t from 'tap';
import { busyboxImage, kubectlWith, withNodes } from '../../../image/local/up/testing/up-cluster.ts';
import { runScript } from '../../base/private-host/private-host.ts';
import { until } from '../../testing/until.ts';
import { startAvahi } from './testing/avahi.ts';
import { openFloatingSite } from './testing/floating-site.ts';

t.setTimeout(900_000);

const at = (number: number): string => `192.168.77.${number}`;
const [api, occupied, web, ingress, local] = [at(100), at(200), at(201), at(202), at(203)];
const page = String.raw`mkdir -p /www/cgi-bin; printf '#!/bin/sh\necho; echo $REMOTE_ADDR' >/www/cgi-bin/index.cgi; chmod +x /www/cgi-bin/*; exec httpd -f -p 0.0.0.0:80 -h /www`;

t.test('floating addresses', withNodes, async (t) => {
  t.setTimeout(900_000);
  const { nodes, network, kubectl, trivet, holders, holderOf, visit, ...site } = await openFloatingSite(t);
  const [first, second, third] = [nodes[0]!, nodes[1]!, nodes[2]!];
  const create = (kind: string, metadata: object, spec: object) =>
    kubectl(
      ['create', '--validate=false', '-f', '-'],
      JSON.stringify({ apiVersion: 'v1', kind, metadata, spec }),
    );
  const selector = { app: 'web' };
  const expose = (name: string, port: number, more = {}) =>
    create(
      'Service',
      { name },
      { type: 'LoadBalancer', selector, ports: [{ port, targetPort: 80 }], ...more },
    );
  const addressesOf = (name: string) => kubectl(['get', 'service', name, '-o', 'jsonpath={..ip}']);
  const get = (where: string) =>
    until(`${where} answers`, async () =>
      (await runScript(network.host, `timeout 2 wget -qO- http://${where}/`)).trim(),
    );
  const containers = [{ name: 'web', image: busyboxImage, command: ['sh', '-c', page] }];
  await create('Pod', { name: 'web', labels: selector }, { nodeName: third.name, containers });

  await trivet('enable load-balancer');
  await expose('web', 8080);
  await get(`${second.address}:8080`);
  t.equal(await addressesOf('web'), nodes.map(({ address }) => address).join(' '), 'without a range');

  await runScript(network.host, `ip address add ${occupied}/32 dev switch`);
  await trivet(`enable load-balancer --set addresses=${occupied}-${local}`);
  await get(`${web}:8080`);
  t.equal(await addressesOf('web'), web, 'an occupied address is skipped');
  await trivet('enable ingress');
  await holderOf(ingress);
  await expose('local', 80, { externalTrafficPolicy: 'Local' });
  t.equal(await get(local), at(1), 'with the policy Local, the pod sees the visitor');
  await expose('late', 80, { loadBalancerIP: occupied });
  await until('an event says why', async () =>
    /Another device/.test(await kubectl(['events', '--for=service/late'])),
  );
  const report = await trivet('addons');
  t.comment(report);
  t.match(report, `${local} is at node-3`);
  t.match(report, `Service default/late: Another device (02:00:c0:a8:4d:01) answers at ${occupied}`);
  await kubectl(['delete', 'service', 'late']);

  await trivet(`config set cluster.address ${api}`);
  await holderOf(api);
  const file = path.join(site.directory, 'floating-kubeconfig');
  await trivet(`kubeconfig --out ${file}`, api);
  const servers = readFileSync(file, 'utf8').match(/(?<=https:\/\/)[\d.]+/g) ?? [];
  t.strictSame([servers[0], ...servers.slice(1).sort()], [api, ...nodes.map(({ address }) => address)]);
  const floating = kubectlWith(file, site.onLink);
  for (const name of [api, 'test.local'])
    await until(`the certificate has ${name}`, () => floating(['get', 'nodes', `--tls-server-name=${name}`]));
  await t.rejects(trivet('reboot', api), /add --node NAME/);
  await t.rejects(trivet('reboot --node nobody', api), /Use one of: node-/);
  for (const { name } of nodes) t.match(await trivet(`config --node ${name}`, api), name);
  t.notMatch(await kubectl(['get', 'nodes', '-o', 'json']), /192\.168\.77\.\d{3}/, 'no Node has one');

  const reach = `for host in ${api} ${web} ${ingress}; do for port in 6443 7443; do nc -w 1 $host $port </dev/null && echo $port; done; done; true`;
  t.equal(
    await kubectl(['exec', 'web', '--', 'sh', '-c', reach]),
    '6443',
    'the API answers only at its own address, and the peer port at none',
  );

  const resolve = await startAvahi(t, network.host);
  await kubectl(['create', 'ingress', 'shop', '--rule=shop.local/*=web:8080']);
  for (const [name, address] of Object.entries({ 'test.local': api, 'shop.local': ingress }))
    t.equal(await until(`Avahi resolves ${name}`, () => resolve(name), 30), address);

  // The API's lease is renewed every second, and the others every three seconds.
  const data = path.join(first.disk, 'lib/trivet');
  const lastWrite = () =>
    Math.max(
      ...readdirSync(data, { recursive: true, encoding: 'utf8' }).map(
        (name) => statSync(path.join(data, name)).mtimeMs,
      ),
    );
  await t.resolves(until('a node writes nothing for 7 s', () => Date.now() - lastWrite() > 7_000, 90));

  const silence = visit(local, 80);
  await silence();
  let wasLost = false;
  const watching = setInterval(() => (wasLost ||= holders(local).length === 0), 20).unref();
  await third.killProgram('agent');
  // The agent stays away for longer than the lifetime in the kernel.
  await sleep(4_000);
  third.startProgram('agent');
  await until('it is back', async () => (await trivet('addons')).includes(`${local} is at node-3`));
  clearInterval(watching);
  t.notOk(wasLost, `an address survives a restart of the agent (longest silence: ${await silence()} ms)`);

  const [ofApi, ofIngress] = [await holderOf(api), await holderOf(ingress)];
  await Promise.all([ofApi.killProgram('agent'), ofApi === ofIngress || ofIngress.killProgram('ingress')]);
  await t.resolves(until('kubectl works again', () => floating(['get', 'nodes', '--request-timeout=3s'])));
  ofApi.startProgram('agent');
  await ofIngress.killProgram('ingress');
  await t.resolves(
    until('the address leaves a dead proxy', async () => (await holderOf(ingress)) !== ofIngress),
  );

  await Promise.all(nodes.map((node) => node.stop()));
  await third.start();
  await Promise.all([get(local), get(`${web}:8080`), visit(ingress, 443)()]);
  const { self } = JSON.parse(await trivet('status --json --node node-3', api));
  t.equal(self.name, third.name, 'a machine that returns alone serves all');

  await Promise.all([first.start(), second.start()]);
  await until('the addon is disabled', () => trivet('disable load-balancer'));
  await until('its addresses are gone', () => [web, ingress, local].flatMap(holders).length === 0);
  t.equal(await addressesOf('web'), '');
  t.match(await until('cluster.address stays', () => floating(['get', 'nodes'])), first.name);

  await trivet(`config set cluster.address ${web}`, api);
  await holderOf(web);
  await trivet('config unset cluster.address', web);
  await t.resolves(until('both are gone', () => [api, web].flatMap(holders).length === 0));
});
