/** Tests the warnings as a client gets them. */
import t, { type Test } from 'tap';
import { openServer } from '../http/testing/open-server.ts';
import { fieldTable } from './field-table.ts';
import { namesIn } from './support.ts';

const core = '/api/v1/namespaces/d';
const container = { name: 'c', image: 'i' };
const metadata = { name: 'a' };
const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };

/** Returns a function that sends a request, and returns the fields that its warnings name. */
async function openClient(t: Test) {
  const { ask } = await openServer(t);
  return async (method: string, path: string, body?: object, type = 'json'): Promise<readonly string[]> => {
    const { code, text, headers } = await ask(method, path, {
      body,
      headers: { 'content-type': `application/${type}` },
    });
    if (code >= 300) throw new Error(text);
    return [...String(headers.warning ?? '').matchAll(/299 - "([^:]+):/g)]
      .map(([, field = '']) => field)
      .sort();
  };
}

t.test('a pod gets warnings for ignored and dropped fields, but not for harmless values', async (t) => {
  const send = await openClient(t);
  const create = (spec: object) =>
    send('POST', `${core}/pods?dryRun=All`, { metadata, spec: { containers: [container], ...spec } });
  const harmless = { seLinuxOptions: {}, appArmorProfile: { type: 'Unconfined' } };
  t.same(await create({ hostUsers: true, securityContext: harmless }), []);
  const flexVolume = { driver: 'd' };
  const initContainers = [{ ...container, name: 'i', securityContext: { seLinuxOptions: { type: 't' } } }];
  t.same(
    await create({
      schedulingGroup: { podGroupName: 'g' },
      initContainers,
      volumes: [
        { name: 'v', flexVolume },
        { name: 'w', csi: { driver: 'd' } },
      ],
    }),
    [
      'spec.initContainers[0].securityContext.seLinuxOptions',
      'spec.schedulingGroup',
      'spec.volumes[0].flexVolume',
    ],
  );
  await t.rejects(create({ hostUsers: false }), /no user namespaces/);
  const volumes = Array.from({ length: 500 }, (_, index) => ({ name: `v${index}`, flexVolume }));
  t.equal((await create({ volumes })).length, 21, 'the number of warnings is limited');
});

t.test('templates get warnings when they are applied or changed', async (t) => {
  const send = await openClient(t);
  const labels = { a: 'b' };
  const spec = {
    selector: { matchLabels: labels },
    template: {
      metadata: { labels },
      spec: { containers: [container], schedulingGroup: { podGroupName: 'g' } },
    },
    volumeClaimTemplates: [{ metadata, spec: { ...claim, volumeMode: 'Block' } }],
  };
  const path = '/apis/apps/v1/namespaces/d/statefulsets/a?fieldManager=m';
  const set = { kind: 'StatefulSet', apiVersion: 'apps/v1', metadata, spec };
  const [dropped, kept] = [
    'spec.template.spec.schedulingGroup',
    'spec.volumeClaimTemplates[0].spec.volumeMode',
  ];
  t.same(await send('PATCH', path, set, 'apply-patch+yaml'), [dropped, kept]);
  t.same(await send('PATCH', path, set, 'apply-patch+yaml'), [dropped]);
  t.same(await send('PATCH', path, { metadata: { labels } }, 'merge-patch+json'), []);
  t.same(await send('PATCH', path, { spec: { replicas: 2 } }, 'merge-patch+json'), [kept]);
});

t.test('volumes get warnings unless another provisioner is responsible', async (t) => {
  const send = await openClient(t);
  const dataSource = { apiGroup: 'snapshot.storage.k8s.io', kind: 'VolumeSnapshot', name: 'b' };
  const clone = { ...claim, dataSource };
  const claims = `${core}/persistentvolumeclaims?dryRun=All`;
  const ofClaim = { ...claim, dataSource: { kind: 'PersistentVolumeClaim', name: 'b' } };
  t.same(await send('POST', claims, { metadata, spec: ofClaim }), []);
  t.same(await send('POST', claims, { metadata, spec: clone }), ['spec.dataSource', 'spec.dataSourceRef']);
  t.same(await send('POST', claims, { metadata, spec: { ...clone, storageClassName: 'other' } }), []);
  const { accessModes, resources } = claim;
  const spec = {
    accessModes,
    capacity: resources.requests,
    hostPath: { path: '/a' },
    persistentVolumeReclaimPolicy: 'Delete',
  };
  const volumes = '/api/v1/persistentvolumes?dryRun=All';
  t.same(await send('POST', volumes, { metadata, spec }), ['spec.persistentVolumeReclaimPolicy']);
  const annotations = { 'pv.kubernetes.io/provisioned-by': 'example.com/other' };
  t.same(await send('POST', volumes, { metadata: { ...metadata, annotations }, spec }), []);
});

t.test('options get warnings in the query and in the body', async (t) => {
  const send = await openClient(t);
  const option = 'ignoreStoreReadErrorWithClusterBreakingPotential';
  t.same(await send('DELETE', `${core}/pods?${option}=true`), [option]);
  t.same(await send('DELETE', `${core}/pods?${option}=False`), []);
  t.same(await send('DELETE', `${core}/pods`, { [option]: true }), [option]);
  t.same(await send('GET', `${core}/pods?sendInitialEvents=true&timeoutSeconds=50`), ['sendInitialEvents']);
});

t.test('the API refuses the fields of ephemeral containers that the table lists as refused', async (t) => {
  const send = await openClient(t);
  await send('POST', `${core}/pods`, { metadata, spec: { containers: [container] } });
  const action = { exec: { command: ['true'] } };
  const values: Readonly<Record<string, unknown>> = {
    ports: [{ containerPort: 80 }],
    resources: { limits: { cpu: '1' } },
    restartPolicy: 'Always',
    lifecycle: { preStop: action },
  };
  const names = namesIn(fieldTable.EphemeralContainerCommon?.refused?.[0]?.fields);
  t.ok(names.length > 0);
  // The cases in `kinds/cases/` cover these two fields.
  for (const name of names.filter((one) => one !== 'resizePolicy' && one !== 'restartPolicyRules')) {
    const spec = { ephemeralContainers: [{ ...container, name: 'e', [name]: values[name] ?? action }] };
    await t.rejects(
      send('PATCH', `${core}/pods/a/ephemeralcontainers`, { spec }, 'merge-patch+json'),
      new RegExp(`${name}: Forbidden`),
    );
  }
});

t.test('the warning for the limits of a claim names the field that sets its size', async (t) => {
  const { ask } = await openServer(t);
  const resources = { ...claim.resources, limits: { storage: '2Gi' } };
  const { headers } = await ask('POST', `${core}/persistentvolumeclaims`, {
    body: { metadata, spec: { ...claim, resources } },
    headers: { 'content-type': 'application/json' },
  });
  t.match(String(headers.warning), /spec\.resources\.limits: has no effect.*requests\.storage/);
});
