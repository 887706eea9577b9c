/** The Service of a Compose service's published ports. The API's own checks accept each result. */
import t from 'tap';
import { whyIgnored } from '../../../../../runtime/kubernetes/network/services/service-elements.ts';
import { openCompose } from '../testing/open-compose.ts';

t.setTimeout(300_000);

const withPorts = (...ports: readonly string[]): string =>
  `services: { web: { image: a:1, ports: ${JSON.stringify(ports)} } }`;

t.test('published ports show the client, and have IPv6 unless they name IPv4 addresses', async (t) => {
  const { render } = openCompose(t);
  const warningsOf = async (...ports: readonly string[]) =>
    (await render(withPorts(...ports))).warnings.join();
  const published = async (...ports: readonly string[]) =>
    (await render(withPorts(...ports))).find('Service web-published');
  t.has(await published('8080:80'), {
    metadata: { annotations: { 'trivet/client-address': 'true' } },
    spec: { ipFamilyPolicy: 'RequireDualStack' },
  });
  t.has(await published('0.0.0.0:8080:80', '127.0.0.1:81:81'), { spec: { ipFamilyPolicy: 'SingleStack' } });
  t.notMatch(await warningsOf('8080:80'), /IPv6/);
  t.match(await warningsOf('0.0.0.0:8080:80', '81:81'), /port 8080 answers over IPv6 too/);
  t.has(await published('0.0.0.0:8080:80', '[::]:8080:80'), {
    spec: { ipFamilyPolicy: 'RequireDualStack', ports: [{ port: 8080 }] },
  });
  t.match(await warningsOf('[::]:8080:80'), /IPv6 works only if the program listens on "::"/);
});

t.test('a large range is one port of the Service', async (t) => {
  const { render } = openCompose(t);
  const { find } = await render(withPorts('5060:5061/udp', '10000-20000:10000-20000/udp'));
  const service = find('Service web-published');
  t.has(service, {
    metadata: { annotations: { 'trivet/port-ranges': '10000-20000/udp' } },
    spec: {
      ports: [
        { port: 5060, targetPort: 5061 },
        { port: 10_000, targetPort: 10_000 },
      ],
    },
  });
  t.ok(JSON.stringify(service).length < 1_000);
  t.equal(whyIgnored(service), null);
  await t.rejects(render(withPorts('10000-20000:20000-30000/udp')), /the same numbers on both sides/);
  await t.rejects(render(withPorts('49152-65535:49152-65535/udp')), /the machines use port 51820/);
  await t.rejects(
    render(withPorts('10000-20000:10000-20000/udp'), 'addons: { load-balancer: false }'),
    /without the addon load-balancer, a service can publish 4000 ports/,
  );
});

t.test('a large range keeps the policy and the probe short', async (t) => {
  const { find } = await openCompose(t).render(`
services:
  web: { image: a:1, networks: [front], ports: ["20000-29999:20000-29999"] }
  db: { image: a:1, networks: [back] }
networks: { front: {}, back: {} }
`);
  t.has(find('NetworkPolicy web'), {
    spec: {
      ingress: [
        { from: [{ podSelector: { matchLabels: { 'trivet/network-front': 'true' } } }] },
        { ports: [{ port: 20_000, endPort: 29_999 }] },
      ],
    },
  });
  t.ok(JSON.stringify(find('Deployment web')).length < 5_000);
});
