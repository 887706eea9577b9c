/** The objects of services, their names and ports. The API's own checks accept each result. */
import t from 'tap';
import { devicesOfContainer } from '../../../../runtime/kubernetes/api/named-devices.ts';
import { listAt, stringsAt } from '../../../../runtime/kubernetes/api/objects/read-path.ts';
import type { NetworkPolicy } from '../../../../runtime/kubernetes/api/schemas/generated/types/api-networking-v1.ts';
import { contestedClaim } from '../../../../runtime/kubernetes/controllers/writers/one-writer.ts';
import { expandAll } from '../../../../runtime/kubernetes/node/container/expansion.ts';
import { listensOnAny } from './convert/scripts.ts';
import { openCompose } from './testing/open-compose.ts';

t.setTimeout(300_000);

t.test('a client of a database stops before its successor can convert the data', async (t) => {
  const { render } = openCompose(t);
  const { find } = await render(`
services:
  db: { image: a:1, volumes: ["data:/data"] }
  web: { image: a:1, depends_on: [db] }
  workers: { image: a:1, depends_on: [db], scale: 2 }
  proxy: { image: a:1, depends_on: [web] }
volumes: { data: {} }
`);
  for (const [name, type] of Object.entries({
    web: 'Recreate',
    workers: 'RollingUpdate',
    proxy: 'RollingUpdate',
  }))
    t.has(find(`Deployment ${name}`), { spec: { strategy: { type } } }, name);
});

t.test('a service is reached under all its names, and gets its values as text', async (t) => {
  const { find, pod, warnings, recipe } = await openCompose(t).render(`
services:
  My_DB:
    image: postgres:17
    container_name: db.main
    networks: { default: { aliases: [sql] } }
    command: [sh, -c, "echo $$(X) $$$$ $$X"]
    environment: { X: "$$(HOME)", "a b": "$$(X)" }
    user: "70:71"
    mem_limit: 64m
    stop_signal: SIGINT
  web: { image: web:1, links: ["My_DB:store"], entrypoint: "", command: serve, init: true }
`);
  t.strictSame(warnings, []);
  t.has(find('Service my-db'), {
    metadata: {
      annotations: {
        'trivet/all-ports': 'true',
        'trivet/aliases': 'my_db, db.main, sql, store, my_db.r_default, db.main.r_default',
      },
    },
  });
  const [container] = listAt(pod('my-db'), 'containers');
  const variables = new Map([['X', 'expanded']]);
  t.strictSame(expandAll(stringsAt(container, 'args'), variables), ['sh', '-c', 'echo $(X) $$ $X']);
  t.strictSame(find('Secret my-db-environment').stringData, { X: '$(HOME)' });
  t.has(container, {
    env: [{ name: 'a b', value: '$$(X)' }],
    securityContext: { runAsUser: 70, runAsGroup: 71 },
    resources: { limits: { memory: '64Mi' }, requests: { memory: '0' } },
  });
  t.equal(stringsAt(container, 'lifecycle', 'preStop', 'exec', 'command').at(-1), 'INT');
  t.has(pod('web'), {
    enableServiceLinks: false,
    shareProcessNamespace: true,
    containers: [{ command: ['serve'] }],
  });
  t.strictSame(
    recipe.images.map(({ pull, name }) => pull ?? name),
    ['docker.io/library/postgres:17', 'docker.io/library/web:1', 'compose-tools'],
  );
});

t.test('ports are published by the load balancer, except on loopback, and give probes', async (t) => {
  const { render } = openCompose(t);
  const file = `
services:
  web: { image: web:1, ports: ["8080:80", "127.0.0.1:9000:9000"], x-trivet: { https: shop.local } }
  dns: { image: dns:1, ports: ["53:53/udp", "53:53"] }
`;
  const { find, pod, recipe } = await render(file);
  t.hasStrict(find('Service web-published'), {
    spec: { type: 'LoadBalancer', ports: [{ port: 8080, targetPort: 80 }] },
  });
  t.equal(listAt(find('Service web-published'), 'spec', 'ports').length, 1);
  t.has(pod('dns'), { containers: [{ readinessProbe: { exec: { command: listensOnAny([53]) } } }] });
  t.match(JSON.stringify(pod('web')), /0050\|2328/, 'either port makes it ready');
  t.has(find('Ingress web'), { spec: { tls: [{ hosts: ['shop.local'] }] } });
  t.strictSame(Object.keys(recipe.addons).sort(), ['certificates', 'ingress', 'load-balancer']);
  const without = await render(file, 'addons: { load-balancer: false }');
  t.has(without.find('Deployment web'), { spec: { strategy: { type: 'Recreate' } } });
  t.has(without.pod('web'), { containers: [{ ports: [{ containerPort: 80, hostPort: 8080 }] }] });
  const floating = await render(
    file,
    'cluster: { name: a, secret: a-long-enough-secret-here, address: 192.0.2.9 }',
  );
  t.has(floating.find('Service web-published'), { spec: { externalIPs: ['192.0.2.9'] } });
  await t.rejects(
    render(file.replace('8080:80', '80:80')),
    /line 3: services.web.ports\[0\]: the machines use port 80/,
  );
});

t.test('networks isolate services only if some have none in common', async (t) => {
  const { render } = openCompose(t);
  const file = `
services:
  web: { image: a:1, networks: [front], ports: ["81:80"] }
  api: { image: a:1, networks: [front, back] }
  db: { image: a:1, networks: [back] }
networks: { front: {}, back: { internal: true } }
`;
  const { find } = await render(file);
  const back = { podSelector: { matchLabels: { 'trivet/network-back': 'true' } } };
  t.has(find('NetworkPolicy db'), { spec: { ingress: [{ from: [back] }], egress: [{ to: [back] }] } });
  t.notMatch(JSON.stringify(find('NetworkPolicy db')), 'front');
  t.has(find('NetworkPolicy web'), {
    spec: {
      policyTypes: ['Ingress'],
      ingress: [
        { from: [{ podSelector: { matchLabels: { 'trivet/network-front': 'true' } } }] },
        { ports: [{ port: 80 }] },
      ],
    },
  });
  t.notMatch((await render('services: { a: { image: a:1 }, b: { image: a:1 } }')).titles.join(), 'Policy');
});

t.test('an internal network gets only the cluster’s names, and admits no other namespace', async (t) => {
  const { find } = await openCompose(t).render(`
services:
  api: { image: a:1, networks: [default, back] }
  db: { image: a:1, networks: [back] }
networks: { back: { internal: true } }
`);
  const label = '"trivet/internal-dns":"true"';
  t.match(JSON.stringify(find('Deployment db')), label);
  t.notMatch(JSON.stringify(find('Deployment api')), label);
  const { ingress, egress } = (find('NetworkPolicy db') as NetworkPolicy).spec ?? {};
  t.notMatch(JSON.stringify([ingress, egress]), 'internal-dns', 'the label joins no networks');
  t.strictSame(
    ingress
      ?.flatMap(({ from = [] }) => from.filter(({ namespaceSelector }) => namespaceSelector))
      .map(({ namespaceSelector, podSelector }) =>
        Object.values({ ...namespaceSelector?.matchLabels, ...podSelector?.matchLabels }).join('/'),
      ),
    ['kube-system/trivet-ingress', 'kube-system/trivet-monitoring'],
  );
});

t.test('a one-time service runs after its database, and before those that wait for it', async (t) => {
  const { find, pod, titles } = await openCompose(t).render(`
services:
  db: { image: a:1, healthcheck: { test: ready, interval: 1m, retries: 2 } }
  migrate: { image: a:1, depends_on: { db: { condition: service_healthy } } }
  web: { image: a:1, depends_on: { migrate: { condition: service_completed_successfully } } }
  vpn: { image: a:1, network_mode: "service:web" }
  fill: { image: a:1, depends_on: [web], x-trivet: { once: true } }
`);
  const release = { 'trivet/release': 'default/compose' };
  t.has(find('Job migrate'), {
    metadata: { annotations: { ...release, 'helm.sh/hook': 'pre-install,pre-upgrade' } },
  });
  t.match(JSON.stringify(find('Job migrate')), '"300","db-ready.default.svc.cluster.local"');
  t.has(find('Job fill'), { metadata: { annotations: { 'helm.sh/hook': 'post-install,post-upgrade' } } });
  t.has(find('Deployment web'), { metadata: { annotations: release } });
  t.notMatch(JSON.stringify(find('Deployment db')), 'trivet/release');
  t.has(pod('db'), {
    containers: [
      {
        readinessProbe: {
          exec: { command: ['/bin/sh', '-c', 'ready'] },
          periodSeconds: 10,
          failureThreshold: 12,
        },
      },
    ],
  });
  t.has(pod('web'), { containers: [{ name: 'web' }, { name: 'vpn' }] });
  t.ok(titles.includes('Service db-ready'));
});

t.test('a one-time service shares volumes only with the services that it needs', async (t) => {
  const { find } = await openCompose(t).render(`services:
  db: { image: a:1, volumes: [data:/d] }
  api: { image: a:1, depends_on: [db] }
  migrate: { image: a:1, volumes: [data:/d], depends_on: [api] }
  till: { image: a:1, volumes: [data:/d], depends_on: { migrate: { condition: service_completed_successfully } } }
  files: { image: a:1, volumes: [data:/d], x-trivet: { sharesVolumes: true } }
volumes: { data: {} }
`);
  const around = { findClaim: () => null, services: [] };
  const isStopped = (name: string) => contestedClaim(find('Job migrate'), find(`Deployment ${name}`), around);
  t.strictSame(['db', 'till', 'files'].filter(isStopped), ['till']);
});

t.test('each key that cannot work is named with its line, and each without effect too', async (t) => {
  const { render } = openCompose(t);
  const error = await render(`services:
  a_b:
    image: a:1
    volumes: [/var/run/docker.sock:/s, ./missing.conf:/c]
    devices: [/dev/sda]
    x-trivet: { htps: true }
    runtime: nvidia
  a-b: { image: a:1 }
`).catch(String);
  for (const pattern of [
    /line 4: services.a_b.volumes\[0\]: the machines have no Docker engine/,
    /line 4: services.a_b.volumes\[1\]: .*missing.conf does not exist/,
    /line 5: services.a_b.devices\[0\]: .*privileged/,
    /line 6: services.a_b.x-trivet: .*htps.*https, once, schedule/,
    /line 7: services.a_b.runtime: /,
    /it becomes the Deployment a-b, and so does/,
  ])
    t.match(error, pattern);
  const { warnings } = await render('services:\n  a:\n    image: a:1\n    cpu_shares: 9\n    ports: [80]');
  t.match(warnings, [
    /line 4: services.a.cpu_shares: has no effect/,
    /line 5: .* stays internal/,
    /no port can be reached/,
  ]);
});

t.test('the recipe chooses files, profiles, variables and the namespace', async (t) => {
  const { render, write } = openCompose(t);
  write({ 'site.yaml': 'services: { a: { environment: { B: $B } } }', '.env': 'A=file\nB=file' });
  const { find, titles } = await render(
    'services: { a: { image: a:1, environment: { A: $A } }, b: { image: a:1, profiles: [x] }, c: { image: a:1, profiles: [y] } }',
    'compose: { files: [compose.yaml, site.yaml], profiles: [x], variables: { B: 2 }, namespace: shop }',
  );
  t.hasStrict(find('Secret a-'), { metadata: { namespace: 'shop' }, stringData: { A: 'file', B: '2' } });
  t.strictSame(
    titles.filter((one) => /^(Namespace|Deployment)/.test(one)),
    ['Namespace shop', 'Deployment a', 'Deployment b'],
  );
});

t.test('an image of the recipe that does not exist is a fault', async (t) => {
  const file = 'services: { a: { image: trivet.local/app:2 } }';
  await t.rejects(openCompose(t).render(file), /services.a: the recipe has no image trivet.local.app:2/);
});

t.test('an internal network publishes nothing, and two networks cannot have one name', async (t) => {
  const { render } = openCompose(t);
  const file = `
services:
  a: { image: a:1, ports: ["15432:5432"], networks: { back: { aliases: [api] } } }
  b: { image: a:1, networks: { front: { aliases: [ALIAS] } } }
networks: { front: {}, back: { internal: true } }
`;
  const { titles, warnings, objects } = await render(file);
  t.notMatch(titles.join() + JSON.stringify(objects), /published|15432/);
  t.match(warnings, [/line 3: services.a.ports: nothing is published/]);
  await t.rejects(render(file.replace('ALIAS', 'api')), /a has the name api too/);
});

t.test('changed variables leave those of the previous version alone', async (t) => {
  const { render } = openCompose(t);
  const secretOf = async (value: number) =>
    (await render(`services: { a: { image: a:1, environment: { V: ${value} } } }`)).find('Secret').metadata;
  t.notSame(await secretOf(1), await secretOf(2));
});

t.test('a renamed service asks for the same device, and services of one file share it', async (t) => {
  const sharesOf = async (...keys: string[]) => {
    const services = keys.map((key) => `${key}: { image: a:1, devices: [/dev/ttyUSB0] }`);
    const { find, pod } = await openCompose(t).render(`services: { ${services.join(', ')} }`);
    const [name] = devicesOfContainer(listAt(pod(keys[0]!), 'containers')[0]);
    return [name, find(`ConfigMap trivet-device-${name}`).data];
  };
  t.strictSame(await sharesOf('nut'), await sharesOf('ups'));
  t.has((await sharesOf('nut', 'ups'))[1], { shares: '2' });
});

t.test('a device gets a name, and its service needs no privileges', async (t) => {
  const { find, pod, warnings } = await openCompose(t).render(`
services:
  zigbee: { image: a:1, devices: ["/dev/serial/by-id/usb-stick:/dev/ttyUSB0:r"] }
`);
  t.strictSame(warnings, []);
  const [container] = listAt(pod('zigbee'), 'containers');
  const [name] = devicesOfContainer(container);
  t.strictSame(find(`ConfigMap trivet-device-${name}`).data, {
    path: '/dev/serial/by-id/usb-stick',
    as: '/dev/ttyUSB0',
    namespaces: 'default',
    readOnly: 'true',
  });
  t.notMatch(JSON.stringify(container), /privileged/);
  t.has(find('Deployment zigbee'), { spec: { strategy: { type: 'Recreate' } } });
});

const nvidia = 'kernel: { drivers: [nvidia-kernel-dkms] }';

t.test('both forms of a request for GPUs become a device with a name', async (t) => {
  const { find, pod, warnings } = await openCompose(t).render(
    `services:
  all: { image: a:1, gpus: all }
  same: { image: a:1, deploy: { resources: { reservations: { devices: [{ capabilities: [gpu] }] } } } }
  two: { image: a:1, gpus: [{ driver: nvidia, count: 2 }] }
  third: { image: a:1, gpus: [{ device_ids: ["2"] }] }
`,
    nvidia,
  );
  t.strictSame(warnings, []);
  const deviceOf = (key: string) =>
    find(`ConfigMap trivet-device-${devicesOfContainer(listAt(pod(key), 'containers')[0])}`).data;
  const expected = (files: string, shares = '1') => {
    const path = `/dev/nvidiactl /dev/nvidia-uvm /dev/nvidia-uvm-tools ${files}`;
    return { path, namespaces: 'default', shares };
  };
  t.strictSame(['all', 'same', 'two', 'third'].map(deviceOf), [
    expected('/dev/nvidia[0-9]*', '2'),
    expected('/dev/nvidia[0-9]*', '2'),
    expected('/dev/nvidia0 /dev/nvidia1'),
    expected('/dev/nvidia2'),
  ]);
  t.notMatch(JSON.stringify(pod('all')), /"privileged"/);
  t.has(find('Deployment all'), { spec: { strategy: { type: 'Recreate' } } });
});

t.test('a request for GPUs that no machine could grant is refused', async (t) => {
  for (const [gpus, pattern, fields = nvidia] of [
    ['all', /line 1: services.a.gpus: the image has no driver.*nvidia-kernel-dkms/, ''],
    ['some', /services.a.gpus.*: write "all", or a number/],
    ['[{ count: 0 }]', /gpus\[0\].count: write "all", or a number/],
    ['[{ driver: amd }]', /gpus\[0\].driver: .*\/dev\/dri/],
    ['[{ device_ids: [GPU-3a23c669] }]', /gpus\[0\].device_ids\[0\]: .*a UUID belongs to one machine/],
    ['[{ count: 1, device_ids: ["0"] }]', /either count or device_ids/],
    ['[{ capabilities: [graphics] }]', /pods get only gpu, compute/],
    ['[{ options: { a: b } }]', /write only driver, count/],
  ] as const)
    await t.rejects(openCompose(t).render(`services: { a: { image: a:1, gpus: ${gpus} } }`, fields), pattern);
});
