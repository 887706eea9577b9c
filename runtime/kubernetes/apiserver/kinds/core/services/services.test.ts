import t from 'tap';
import type { ApiObject } from '../../../../api/objects/object-bytes.ts';
import { created, describeErrors, errorsOfNew, updated, withDefaults } from '../../testing/strategy-steps.ts';
import { services } from './services.ts';

const port = { port: 80 };

function service(spec: object, annotations: object = {}): object {
  const metadata = { name: 'web', namespace: 'd', annotations };
  return { kind: 'Service', apiVersion: 'v1', metadata, spec: { ports: [port], ...spec } };
}

function specOf(object: ApiObject): Readonly<Record<string, unknown>> {
  return object.spec as Readonly<Record<string, unknown>>;
}

t.test('services get the same defaults as in kube-apiserver', async (t) => {
  t.same(specOf(withDefaults(services, service({}))), {
    ports: [{ protocol: 'TCP', port: 80, targetPort: 80 }],
    type: 'ClusterIP',
    sessionAffinity: 'None',
    internalTrafficPolicy: 'Cluster',
  });
  t.match(specOf(withDefaults(services, service({ type: 'LoadBalancer' }))), {
    externalTrafficPolicy: 'Cluster',
    allocateLoadBalancerNodePorts: true,
  });
  t.match(specOf(withDefaults(services, service({ sessionAffinity: 'ClientIP' }))), {
    sessionAffinityConfig: { clientIP: { timeoutSeconds: 10800 } },
  });
  const named = {
    ports: [{ port: 80, targetPort: 'http' }],
    type: 'ExternalName',
    externalName: 'a.example',
  };
  const alias = specOf(withDefaults(services, service(named)));
  t.match(alias.ports, [{ targetPort: 'http' }]);
  t.equal(alias.internalTrafficPolicy, undefined);
});

t.test('clusterIP becomes the first item of clusterIPs', async (t) => {
  t.match(specOf(created(services, service({ clusterIP: 'None' }))), { clusterIPs: ['None'] });
});

t.test('invalid services are refused with the messages of kube-apiserver', async (t) => {
  for (const [spec, expected] of [
    [{}, []],
    [{ ports: [] }, ['spec.ports: Required value']],
    [{ ports: [], clusterIP: 'None' }, []],
    [
      { ports: [{ port: 80 }, { port: 81 }] },
      ['spec.ports[0].name: Required value', 'spec.ports[1].name: Required value'],
    ],
    [
      {
        ports: [
          { port: 80, name: 'a' },
          { port: 81, name: 'a' },
        ],
      },
      ['spec.ports[1].name: Duplicate value: "a"'],
    ],
    [
      {
        ports: [
          { port: 80, name: 'a' },
          { port: 80, name: 'b' },
        ],
      },
      [
        'spec.ports[1]: Duplicate value: {"Name":"","Protocol":"TCP","AppProtocol":null,"Port":80,"TargetPort":0,"NodePort":0}',
      ],
    ],
    [
      { ports: [{ port: 0, targetPort: 'Web' }] },
      [
        'spec.ports[0].port: Invalid value: 0: must be between 1 and 65535, inclusive',
        'spec.ports[0].targetPort: Invalid value: "Web": must contain only alpha-numeric characters (a-z, 0-9), and hyphens (-)',
      ],
    ],
    [
      { ports: [{ port: 80, nodePort: 30000 }] },
      ["spec.ports[0].nodePort: Forbidden: may not be used when `type` is 'ClusterIP'"],
    ],
    [
      {
        type: 'NodePort',
        ports: [
          { port: 80, name: 'a', nodePort: 30000 },
          { port: 81, name: 'b', nodePort: 30000 },
        ],
      },
      ['spec.ports[1].nodePort: Duplicate value: 30000'],
    ],
    [
      { type: 'ClusterIP', ports: [{ port: 80, nodePort: 80 }] },
      ["spec.ports[0].nodePort: Forbidden: may not be used when `type` is 'ClusterIP'"],
    ],
    [
      { type: 'Odd' },
      [
        'spec.type: Unsupported value: "Odd": supported values: "ClusterIP", "ExternalName", "LoadBalancer", "NodePort"',
      ],
    ],
    [
      { type: 'NodePort', clusterIP: 'None' },
      ['spec.clusterIPs[0]: Invalid value: "None": may not be set to \'None\' for NodePort services'],
    ],
    [{ type: 'ExternalName', externalName: 'a.example.' }, []],
    [{ type: 'ExternalName' }, ['spec.externalName: Required value']],
    [
      { type: 'ExternalName', externalName: 'a', clusterIP: '10.96.0.1' },
      ['spec.clusterIPs: Forbidden: may not be set for ExternalName services'],
    ],
    [
      { clusterIP: 'x' },
      [
        'spec.clusterIPs[0]: Invalid value: "x": must be a valid IP address, (e.g. 10.9.8.7 or 2001:db8::ffff)',
      ],
    ],
    [
      { clusterIP: '10.96.0.1', clusterIPs: ['10.96.0.2'] },
      ['spec.clusterIPs: Invalid value: ["10.96.0.2"]: first value must match `clusterIP`'],
    ],
    [
      { clusterIP: '10.96.0.1', clusterIPs: ['10.96.0.1', '10.96.0.2'] },
      [
        'spec.clusterIPs: Invalid value: ["10.96.0.1","10.96.0.2"]: may specify no more than one IP for each IP family',
      ],
    ],
    [
      { clusterIP: '10.96.0.1', ipFamilies: ['IPv6'] },
      [
        'spec.clusterIPs[0]: Invalid value: "10.96.0.1": expected an IPv6 value as indicated by `ipFamilies[0]`',
      ],
    ],
    [
      { ipFamilies: ['IPv5'], ipFamilyPolicy: 'Odd' },
      [
        'spec.ipFamilies[0]: Unsupported value: "IPv5": supported values: "IPv4", "IPv6"',
        'spec.ipFamilyPolicy: Unsupported value: "Odd": supported values: "PreferDualStack", "RequireDualStack", "SingleStack"',
      ],
    ],
    [
      { sessionAffinity: 'ClientIP', sessionAffinityConfig: { clientIP: { timeoutSeconds: 0 } } },
      [
        'spec.sessionAffinityConfig.clientIP.timeoutSeconds: Invalid value: 0: must be greater than 0 and less than 86400',
      ],
    ],
    [
      { externalIPs: ['127.0.0.1'] },
      [
        'spec.externalIPs[0]: Invalid value: "127.0.0.1": may not be in the loopback range (127.0.0.0/8, ::1/128)',
      ],
    ],
    [
      { externalTrafficPolicy: 'Local' },
      [
        'spec.externalTrafficPolicy: Invalid value: "Local": may only be set for externally-accessible services',
      ],
    ],
    [{ type: 'LoadBalancer', externalTrafficPolicy: 'Local' }, ['spec.healthCheckNodePort: Required value']],
    [
      { loadBalancerClass: 'a/b', allocateLoadBalancerNodePorts: false },
      [
        "spec.allocateLoadBalancerNodePorts: Forbidden: may only be used when `type` is 'LoadBalancer'",
        "spec.loadBalancerClass: Forbidden: may only be used when `type` is 'LoadBalancer'",
      ],
    ],
    [
      { type: 'LoadBalancer', loadBalancerSourceRanges: ['10.0.0.0'] },
      [
        'spec.LoadBalancerSourceRanges[0]: Invalid value: "10.0.0.0": must be a valid CIDR value, (e.g. 10.9.8.0/24 or 2001:db8::/64)',
      ],
    ],
    [
      { trafficDistribution: 'Odd' },
      [
        'spec.trafficDistribution: Unsupported value: "Odd": supported values: "PreferClose", "PreferSameZone", "PreferSameNode"',
      ],
    ],
  ] as const) {
    t.same(errorsOfNew(services, service(spec)), expected, JSON.stringify(spec));
  }
});

const allocated = {
  type: 'NodePort',
  clusterIP: '10.96.0.1',
  clusterIPs: ['10.96.0.1'],
  ipFamilies: ['IPv4'],
  ipFamilyPolicy: 'SingleStack',
  ports: [{ port: 80, protocol: 'TCP', nodePort: 30000 }],
};

t.test('an update that leaves out allocated values keeps them', async (t) => {
  const old = created(services, service(allocated));
  t.has(specOf(updated(services, service({ type: 'NodePort' }), old)), {
    clusterIP: '10.96.0.1',
    clusterIPs: ['10.96.0.1'],
    ports: [{ nodePort: 30000 }],
  });
});

t.test('a change of type removes the values that the new type does not use', async (t) => {
  const old = created(services, service(allocated));
  const inCluster = updated(services, service({ ...allocated, type: 'ClusterIP' }), old);
  t.same(specOf(inCluster).ports, [{ port: 80, protocol: 'TCP', targetPort: 80 }]);
  t.same(describeErrors(services.check?.(inCluster)), []);
  const alias = { ...allocated, type: 'ExternalName', externalName: 'a.example' };
  const outside = updated(services, service(alias), old);
  t.match(specOf(outside), { clusterIP: undefined, clusterIPs: undefined, ipFamilies: undefined });
  t.same(describeErrors(services.check?.(outside)), []);
});

t.test('updates of a service can add a second address and family, but not change the first', async (t) => {
  const old = created(services, service(allocated));
  const update = (spec: object) => {
    const next = updated(services, service({ ...allocated, ...spec }), old);
    return describeErrors(services.checkUpdate?.(next, old));
  };
  t.same(update({}), []);
  t.same(update({ clusterIP: '10.96.0.2' }), [
    'spec.clusterIPs[0]: Invalid value: ["10.96.0.2"]: may not change once set',
  ]);
  t.same(update({ ipFamilies: ['IPv6'] }), [
    'spec.ipFamilies[0]: Invalid value: ["IPv6"]: may not change once set',
  ]);
  t.same(update({ clusterIPs: ['10.96.0.1', 'fd00::1'], ipFamilies: ['IPv4', 'IPv6'] }), []);
});

t.test('status.loadBalancer must be valid, and only services of type LoadBalancer can have it', async (t) => {
  const check = (type: string, ingress: object) => {
    const object = created(services, service({ type }));
    const next = { ...object, status: { loadBalancer: { ingress: [ingress] } } };
    return describeErrors(services.checkStatusUpdate?.(next, object));
  };
  t.same(check('LoadBalancer', { ip: '1.2.3.4', ipMode: 'VIP' }), []);
  t.same(check('ClusterIP', { ip: '1.2.3.4', ipMode: 'VIP' }), [
    "status.loadBalancer.ingress: Forbidden: may only be used when `spec.type` is 'LoadBalancer'",
  ]);
  t.same(check('LoadBalancer', { hostname: '1.2.3.4', ipMode: 'VIP' }), [
    'status.loadBalancer.ingress[0].ipMode: Forbidden: may not be specified when `ip` is not set',
    'status.loadBalancer.ingress[0].hostname: Invalid value: "1.2.3.4": must be a DNS name, not an IP address',
  ]);
});

t.test('services.warn warns of fields that have no effect', async (t) => {
  const warn = (spec: object) => services.warn?.(created(services, service(spec)), null);
  t.same(warn({}), []);
  t.same(warn({ clusterIP: 'None', externalIPs: ['10.0.0.9'], sessionAffinity: 'ClientIP' }), [
    'spec.externalIPs is ignored for headless services',
    'spec.SessionAffinity is ignored for headless services',
  ]);
  t.same(warn({ externalName: 'a' }), ['spec.externalName is ignored when spec.type is not "ExternalName"']);
});
