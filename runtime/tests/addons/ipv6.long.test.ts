/** Services, floating addresses and the ingress on local nodes, with both families and with only IPv6. */
import path from 'node:path';
import t from 'tap';
import { busyboxImage, kubectlWith, withNodes } from '../../../image/local/up/testing/up-cluster.ts';
import { runScript } from '../../base/private-host/private-host.ts';
import {
  gatewayOf,
  httpRouteOf,
  ingressOf,
  objectOf,
  ruleOf,
} from '../../components/ingress/testing/objects.ts';
import { definitionOf } from '../../components/ingress/testing/open-api.ts';
import { until } from '../../testing/until.ts';
import { openFloatingSite } from './testing/floating-site.ts';

t.setTimeout(900_000);

const at = (number: number): string => `fd00:77::${number}`;
const [api, occupied, web, ingress, ofGateway] = [at(100), at(200), at(201), at(202), at(203)];
const command = ['sh', '-c', 'mkdir /www; echo page >/www/index.html; exec httpd -f -h /www'];
const wget = (where: string, host = 'shop.test') =>
  `timeout 3 wget -qO- --header 'Host: ${host}' http://${where}/ 2>&1 || true`;

for (const ipFamily of ['dual', 'ipv6'] as const)
  t.test(`a site whose network is ${ipFamily} serves IPv6`, { ...withNodes, timeout: 450_000 }, async (t) => {
    const { nodes, network, kubectl, trivet, holderOf, ...site } = await openFloatingSite(t, ipFamily);
    const apply = (object: object) =>
      kubectl(['apply', '--validate=false', '-f', '-'], JSON.stringify(object));
    const inPod = (script: string) => kubectl(['exec', 'client', '--', 'sh', '-c', script]);
    const onLink = (script: string) => runScript(network.host, script);
    const shows = async (run: typeof inPod, script: string, pattern = /^page/) =>
      t.ok(await until(`${script} shows ${pattern}`, async () => pattern.test(await run(script))), script);
    const expose = (name: string, spec: object) =>
      apply(
        objectOf('v1', 'Service', name, {
          spec: { selector: { app: 'web' }, ports: [{ port: 80 }], ...spec },
        }),
      );
    const read = (name: string, field: string) =>
      kubectl(['get', 'service', name, '-o', `jsonpath={${field}}`]);

    for (const [index, name] of ['client', 'web-1', 'web-2'].entries()) {
      const spec = { nodeName: nodes[index]!.name, containers: [{ name, image: busyboxImage, command }] };
      await apply(
        objectOf('v1', 'Pod', name, { metadata: { name, labels: { app: name.split('-')[0] } }, spec }),
      );
    }
    await expose('a', { ipFamilyPolicy: 'PreferDualStack' });
    await expose('six', { ipFamilies: ['IPv6'] });
    await expose('web', {
      ipFamilyPolicy: 'RequireDualStack',
      type: 'LoadBalancer',
      ports: [{ port: 8080, targetPort: 80, nodePort: 30_080 }],
    });
    await kubectl(['wait', '--for=condition=Ready', '--timeout=120s', 'pods', '--all']);
    for (const where of ['a', 'six', `[${await read('web', '.spec.clusterIPs[1]')}]:8080`])
      await shows(inPod, wget(where));
    await shows(
      (script) => runScript(nodes[0]!.host, script),
      wget(`[${await read('six', '.spec.clusterIP')}]`),
    );
    await shows(inPod, 'nc -w 1 kubernetes 443 </dev/null && echo open || true', /^open/);
    await shows(onLink, wget(`[${at(11)}]:30080`));

    await trivet('config set cluster.preferDualStack true');
    await onLink(`/usr/bin/ip address add ${occupied}/128 dev switch nodad`);
    const ipv4 = ipFamily === 'dual' ? ' --set addresses=192.168.77.200/30' : '';
    await trivet(`enable load-balancer --set ipv6Addresses=${occupied}/126${ipv4}`);
    await shows(onLink, wget(`[${web}]:8080`));
    t.equal(
      await read('web', '..ip'),
      ipv4 ? `192.168.77.200 ${web}` : web,
      'an occupied address is skipped',
    );
    await shows(onLink, wget(`[${web}]:6443`), /refused/);
    await expose('later', { ipFamilyPolicy: 'PreferDualStack' });
    await kubectl(['label', 'service', 'a', 'changed=yes']);
    t.strictSame(
      [await read('a', '.spec.ipFamilies[*]'), await read('later', '.spec.ipFamilies[*]')],
      ['IPv4', 'IPv4 IPv6'],
    );

    for (const kind of ['GatewayClass', 'Gateway', 'HTTPRoute', 'ReferenceGrant'])
      await apply(definitionOf(kind));
    await trivet('enable ingress');
    await apply(ingressOf('shop', { nginx: { 'allowlist-source-range': 'fd00:77::/64' } }));
    await apply({
      ...gatewayOf(),
      spec: { ...(gatewayOf().spec as object), addresses: [{ value: ofGateway }] },
    });
    await apply(httpRouteOf('inner', [ruleOf('six', '/')]));
    await shows(onLink, wget(`[${ingress}]`));
    await shows(onLink, wget(`[${ofGateway}]`, 'inner.test'));
    await shows(inPod, wget(`[${ofGateway}]`, 'inner.test'));
    t.match(await onLink(wget(`[${ofGateway}]`)), /404/, 'a Gateway has only its own routes');
    for (const address of [ingress, at(11), at(12), at(13)]) {
      await shows(onLink, wget(`[${address}]`));
      t.match(await inPod(wget(`[${address}]`)), /403/, 'a pod does not pass as its node');
    }
    await t.rejects(expose('taker', { externalIPs: ['FD00:77:0::202'] }), /belongs to the addon/);

    await trivet(`config set cluster.address ${api}`);
    await holderOf(api);
    const file = path.join(site.directory, 'floating-kubeconfig');
    await trivet(`kubeconfig --out ${file}`, api);
    const floating = kubectlWith(file, site.onLink);
    t.match(await floating(['config', 'view', '--minify']), `https://[${api}]:6443`);
    t.notMatch(await until('the API answers', () => floating(['get', 'nodes', '-o', 'json'])), /77::\d{3}/);
    await t.rejects(trivet('reboot', api), /add --node NAME/);
    t.match(await inPod(wget(`[${api}]:7443`)), /refused/, 'the peer port stays blocked');

    const silence = site.visit(ingress, 80);
    await silence();
    await (await holderOf(ingress)).stop();
    t.comment(`The address was silent for ${await silence()} ms.`);
    for (const where of [`[${ingress}]`, `[${web}]:8080`]) await shows(onLink, wget(where));
    t.match(
      await until('the API answers again', () => floating(['get', 'pods', '--request-timeout=3s'])),
      /web-1/,
    );
  });
