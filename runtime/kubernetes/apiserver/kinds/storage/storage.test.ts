import t from 'tap';
import {
  created,
  errorsOfNew,
  errorsOfStatus,
  errorsOfUpdate,
  patched,
  withDefaults,
} from '../testing/strategy-steps.ts';
import { csiDrivers } from './csi-drivers.ts';
import { csiNodes } from './csi-nodes.ts';
import { csiStorageCapacities } from './csi-storage-capacities.ts';
import { storageClasses } from './storage-classes.ts';
import { volumeAttachments } from './volume-attachments.ts';

const apiVersion = 'storage.k8s.io/v1';
const object = (kind: string, rest: object) => ({ kind, apiVersion, metadata: { name: 'n' }, ...rest });

t.test('storage classes get the defaults of the API, and are checked', async (t) => {
  const plain = object('StorageClass', { provisioner: 'example.com/p' });
  t.match(withDefaults(storageClasses, plain), { reclaimPolicy: 'Delete', volumeBindingMode: 'Immediate' });
  t.same(errorsOfNew(storageClasses, plain), []);
  const zone = {
    matchLabelExpressions: [
      { key: 'zone', values: ['a', 'a'] },
      { key: 'zone', values: ['b'] },
    ],
  };
  t.same(
    errorsOfNew(storageClasses, {
      ...plain,
      provisioner: '',
      reclaimPolicy: 'Recycle',
      allowedTopologies: [zone],
    }),
    [
      'provisioner: Required value',
      'reclaimPolicy: Unsupported value: "Recycle": supported values: "Delete", "Retain"',
      'allowedTopologies[0].matchLabelExpressions[0].values[1]: Duplicate value: "a"',
      'allowedTopologies[0].matchLabelExpressions[1].key: Duplicate value: "zone"',
    ],
  );
  const old = { matchLabelExpressions: [{ key: 'failure-domain.beta.kubernetes.io/zone', values: ['a'] }] };
  t.same(storageClasses.warn?.(created(storageClasses, { ...plain, allowedTopologies: [old] }), null), [
    'allowedTopologies[0].matchLabelExpressions[0].key: failure-domain.beta.kubernetes.io/zone is deprecated since v1.17; use "topology.kubernetes.io/zone" instead',
  ]);
  const change = {
    provisioner: 'x',
    parameters: { a: 'b' },
    reclaimPolicy: 'Retain',
    volumeBindingMode: 'WaitForFirstConsumer',
  };
  t.same(errorsOfUpdate(storageClasses, plain, change), [
    'parameters: Forbidden: updates to parameters are forbidden.',
    'provisioner: Forbidden: updates to provisioner are forbidden.',
    'reclaimPolicy: Forbidden: updates to reclaimPolicy are forbidden.',
    'volumeBindingMode: Invalid value: "WaitForFirstConsumer": field is immutable',
  ]);
});

t.test('CSI drivers get the defaults of the API, and are checked', async (t) => {
  const driver = object('CSIDriver', { spec: {} });
  t.same(withDefaults(csiDrivers, driver).spec, {
    attachRequired: true,
    podInfoOnMount: false,
    volumeLifecycleModes: ['Persistent'],
    storageCapacity: false,
    fsGroupPolicy: 'ReadWriteOnceWithFSType',
    requiresRepublish: false,
    seLinuxMount: false,
  });
  t.same(errorsOfNew(csiDrivers, driver), []);
  const tokenRequests = [{ audience: 'a', expirationSeconds: 5 }, { audience: 'a' }];
  t.same(
    errorsOfNew(
      csiDrivers,
      patched(driver, { spec: { fsGroupPolicy: 'X', tokenRequests, volumeLifecycleModes: ['Y'] } }),
    ),
    [
      'spec.fsGroupPolicy: Unsupported value: "X": supported values: "File", "None", "ReadWriteOnceWithFSType"',
      'spec.tokenRequests[0].expirationSeconds: Invalid value: 5: may not specify a duration less than 10 minutes',
      'spec.tokenRequests[1].audience: Duplicate value: "a"',
      'spec.volumeLifecycleModes: Unsupported value: "Y": supported values: "Persistent", "Ephemeral"',
    ],
  );
  t.same(errorsOfUpdate(csiDrivers, driver, { spec: { attachRequired: false, fsGroupPolicy: 'File' } }), [
    'spec.attachedRequired: Invalid value: false: field is immutable',
  ]);
  const old = created(csiDrivers, driver);
  const generationOf = (spec: object): unknown =>
    csiDrivers.prepareUpdate?.(patched(old, { spec }), old).metadata.generation;
  t.equal(generationOf({ requiresRepublish: true }), 1, 'this change raises the generation');
  t.equal(generationOf({ fsGroupPolicy: 'File' }), undefined, 'this change does not raise the generation');
});

t.test('CSI nodes are checked', async (t) => {
  const driver = { name: 'd.io', nodeID: 'n', topologyKeys: ['zone'] };
  const node = object('CSINode', { spec: { drivers: [driver] } });
  t.same(errorsOfNew(csiNodes, node), []);
  t.same(
    errorsOfNew(
      csiNodes,
      object('CSINode', {
        spec: { drivers: [driver, { ...driver, nodeID: '', allocatable: { count: -1 } }] },
      }),
    ),
    [
      'spec.drivers[1].nodeID: Required value',
      'spec.drivers[1].allocatable.count: Invalid value: -1: must be greater than or equal to 0',
      'spec.drivers[1].name: Duplicate value: "d.io"',
    ],
  );
  t.match(errorsOfUpdate(csiNodes, node, { spec: { drivers: [{ ...driver, nodeID: 'm' }] } }), [
    /^CSINodeDriver: Invalid value: .*: field is immutable$/,
  ]);
});

t.test('volume attachments are checked', async (t) => {
  const attachment = object('VolumeAttachment', {
    spec: { attacher: 'd.io', nodeName: 'n', source: { persistentVolumeName: 'v' } },
  });
  t.same(errorsOfNew(volumeAttachments, attachment), []);
  t.same(
    errorsOfNew(
      volumeAttachments,
      patched(attachment, { spec: { attacher: '', source: { persistentVolumeName: null } } }),
    ).slice(0, 2),
    [
      'spec.attacher: Required value',
      'spec.source: Required value: must specify exactly one of inlineVolumeSpec and persistentVolumeName',
    ],
  );
  t.match(errorsOfUpdate(volumeAttachments, attachment, { spec: { nodeName: 'm' } }), [
    /^spec: .*field is immutable$/,
  ]);
  const attachError = { message: 'x'.repeat(1025) };
  t.same(errorsOfStatus(volumeAttachments, attachment, {}, { attached: false, attachError }), [
    'status.attachError.message: Too long: may not be more than 262144 bytes',
  ]);
});

t.test('an inline volume in a volume attachment must use CSI, and can set only some fields', async (t) => {
  const csi = { driver: 'd.io', volumeHandle: 'h' };
  const errorsOf = (inlineVolumeSpec: object): readonly string[] =>
    errorsOfNew(
      volumeAttachments,
      object('VolumeAttachment', {
        spec: { attacher: 'd.io', nodeName: 'n', source: { inlineVolumeSpec } },
      }),
    );
  const at = 'spec.source.inlineVolumeSpec';
  const none = 'Forbidden: may not be specified in the context of inline volumes';
  t.same(
    errorsOf({ csi, accessModes: ['ReadWriteOnce'], mountOptions: ['soft'], volumeMode: 'Filesystem' }),
    [],
  );
  t.same(errorsOf({ csi }), [`${at}.accessModes: Required value`]);
  t.same(errorsOf({ hostPath: { path: '/d' }, accessModes: ['ReadWriteOnce'] }), [
    `${at}.csi: Required value: has to be specified in the context of inline volumes`,
  ]);
  const nodeAffinity = { required: { nodeSelectorTerms: [] } };
  const ofClaims = {
    claimRef: { name: 'c' },
    capacity: { storage: '1' },
    storageClassName: 's',
    nodeAffinity,
  };
  const others = { persistentVolumeReclaimPolicy: 'Delete', volumeMode: 'Block' };
  t.same(errorsOf({ csi, accessModes: ['ReadWriteOnce'], ...ofClaims, ...others }), [
    `${at}.claimRef: ${none}`,
    `${at}.capacity: ${none}`,
    `${at}.persistentVolumeReclaimPolicy: Forbidden: may only be Retain in the context of inline volumes`,
    `${at}.nodeAffinity: ${none}`,
    `${at}.storageClassName: ${none}`,
    `${at}.volumeMode: Forbidden: may not specify volumeMode other than Filesystem in the context of inline volumes`,
  ]);
});

t.test('CSI storage capacities are checked', async (t) => {
  const capacity = object('CSIStorageCapacity', { storageClassName: 'c', capacity: '1Gi', nodeTopology: {} });
  t.same(errorsOfNew(csiStorageCapacities, capacity), []);
  t.same(errorsOfNew(csiStorageCapacities, { ...capacity, capacity: '-1' }), [
    'capacity: Invalid value: "-1": must be greater than or equal to 0',
  ]);
  t.same(errorsOfUpdate(csiStorageCapacities, capacity, { storageClassName: 'd' }), [
    'storageClassName: Invalid value: "d": field is immutable',
  ]);
});
