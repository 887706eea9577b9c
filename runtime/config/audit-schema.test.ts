import t from 'tap';
import { empty } from '../testing/empty.ts';
import { auditSchema } from './audit-schema.ts';

t.test('auditSchema takes a policy of kube-apiserver, and adds the defaults', async (t) => {
  const policy = {
    apiVersion: 'audit.k8s.io/v1',
    kind: 'Policy',
    omitStages: ['RequestReceived'],
    rules: [{ level: 'None', verbs: ['watch'] }, { level: 'Metadata' }],
  };
  t.match(auditSchema.parse({ policy }), {
    policy: {
      rules: [
        { level: 'None', users: empty, verbs: ['watch'] },
        { level: 'Metadata', resources: empty },
      ],
    },
    maxSizeBytes: 16_777_216,
    maxFiles: 4,
  });
});

t.test('auditSchema refuses invalid policies, and invalid settings of the log file', async (t) => {
  for (const wrong of [
    { policy: { rules: [] } },
    { policy: { rules: [{ level: 'All' }] } },
    { policy: { rules: [{ level: 'None', verb: ['get'] }] } },
    { policy: { rules: [{ level: 'None' }] }, file: 'audit.log' },
    { policy: { rules: [{ level: 'None' }] }, maxSizeBytes: 1 },
  ]) {
    t.notOk(auditSchema.safeParse(wrong).success, JSON.stringify(wrong));
  }
});
