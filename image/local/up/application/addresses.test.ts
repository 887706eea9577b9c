import t from 'tap';
import { parsePublishedPort } from '../published-ports.ts';
import { describeAddress, type Exposed, findEntrances } from './addresses.ts';

const none = { ingresses: [], gateways: [], httpRoutes: [], services: [], pods: [] };
const metadata = { namespace: 'default', name: 'web' };
const at = (...all: string[]) => ({ loadBalancer: { ingress: all.map((ip) => ({ ip })) } });
const textsOf = (some: object, ...published: string[]) =>
  findEntrances({ ...none, ...some } as Exposed).map(
    (one) => describeAddress(one, published.map(parsePublishedPort)).text,
  );

t.test(
  'a load balancer is reached at its floating address, at the nodes, or else at its node port',
  async (t) => {
    const spec = { type: 'LoadBalancer', ports: [{ port: 53, nodePort: 30_053, protocol: 'UDP' }] };
    const services = (...all: string[]) => ({ services: [{ metadata, spec, status: at(...all) }] });
    t.match(textsOf(services('192.168.77.201')), [/--publish 8053:53\/udp@192\.168\.77\.201$/]);
    t.match(textsOf(services('192.168.77.11')), [/--publish 8053:53\/udp$/]);
    t.match(textsOf(services('192.0.2.200')), [/--publish 30053\/udp$/]);
    t.match(textsOf(services()), [/no address yet/]);
    t.strictSame(textsOf(services('192.168.77.11'), '53', '0.0.0.0:5353:53/udp'), ['127.0.0.1:5353/udp']);
  },
);

t.test('an Ingress or a route gets a URL, or a command if it has a host', async (t) => {
  const status = at('192.168.77.11');
  const ingresses = [
    { metadata, status, spec: { tls: [{}], defaultBackend: {} } },
    {
      metadata,
      status,
      spec: { rules: [{ host: 'shop.local', http: { paths: [{ path: '/api', backend: {} }] } }] },
    },
  ];
  const gateways = [
    {
      metadata,
      spec: { listeners: [{ protocol: 'HTTPS' }] },
      status: { addresses: [{ value: '192.168.77.202' }] },
    },
  ];
  const httpRoutes = [{ metadata, spec: { parentRefs: [{ name: 'web' }], hostnames: ['a.test'] } }];
  t.strictSame(
    textsOf({ ingresses, gateways, httpRoutes }, '8443:443', '8080:80', '9443:443@192.168.77.202'),
    [
      'https://127.0.0.1:8443/',
      'curl --connect-to ::127.0.0.1:8080 http://shop.local/api',
      'curl -k --connect-to ::127.0.0.1:9443 https://a.test/',
    ],
  );
});

t.test('node ports and host ports need the option, which is named once for all pods', async (t) => {
  const pod = { metadata, spec: { containers: [{ ports: [{ containerPort: 1 }, { hostPort: 1883 }] }] } };
  const exposed = {
    services: [{ metadata, spec: { type: 'NodePort', ports: [{ nodePort: 30_080 }] } }],
    pods: [pod, pod],
  };
  t.strictSame(textsOf(exposed), ['To reach it, add: --publish 30080', 'To reach it, add: --publish 1883']);
  t.notOk(
    findEntrances({ ...none, ...exposed } as unknown as Exposed).some(({ isAutomatic }) => isAutomatic),
  );
});
