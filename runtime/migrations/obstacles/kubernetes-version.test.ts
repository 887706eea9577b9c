import t from 'tap';
import type { Config } from '../../config/schema.ts';
import { oldKubernetes } from './kubernetes-version.ts';

const started = { enabled: true, record: '', saved: '1.32', services: [{}] };

for (const [name, site, count] of [
  ['serves 1.32', started, 1],
  ['serves 1.32, and has lost its file', { ...started, saved: '' }, 1],
  ['has switched while this machine was away', { ...started, record: '1.36' }, 0],
  ['has switched, although this replica lags', { ...started, saved: '1.36' }, 0],
  ['has disabled its API', { ...started, enabled: false }, 0],
  ['has never started its API', { ...started, saved: '', services: [] }, 0],
] as const)
  t.test(`oldKubernetes has ${count} findings for a site that ${name}`, async (t) => {
    const dataDirectory = t.testdir(site.saved ? { 'kubernetes-release': site.saved } : {});
    const findings = await oldKubernetes({
      config: { dataDirectory, api: { enabled: site.enabled } } as Config,
      get: async (key) => (key === '\0trivet/kubernetes' && site.record ? Buffer.from(site.record) : null),
      objects: async () => site.services,
    });
    t.equal(findings.length, count);
    for (const text of findings) t.match(text, 'run trivet upgrade-kubernetes');
  });
