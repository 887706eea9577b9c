/** Makes sites and reports for tests. */
import { randomBytes } from 'node:crypto';
import { fleetMarks } from '../../../base/previous-version.ts';
import { publicKeyOf } from '../../../machine/updates/source/signed-document.ts';
import type { Labels } from '../declaration.ts';
import { deriveReaderKey, deriveSigningKey } from '../format/keys.ts';
import type { Report } from '../format/report.ts';

/** `entry` is the site as `fleet.json` lists it. */
export function makeSite(name: string, labels: Labels = {}) {
  const seed = randomBytes(32);
  const [signer, reader] = [deriveSigningKey(seed), deriveReaderKey(seed)];
  return {
    signer,
    reader,
    entry: { name, labels, signingKey: publicKeyOf(signer), readerKey: reader.publicKey },
  };
}

export function healthyReport(site: string, fields: Partial<Report> = {}): Report {
  return {
    site,
    labels: {},
    clusterId: `cluster-of-${site}`,
    time: Date.now(),
    intervalSeconds: 900,
    reporter: 'node-1',
    hasQuorum: true,
    isHighlyAvailable: true,
    twin: null,
    kubernetes: '1.36',
    machines: ['node-1', 'node-2', 'node-3'].map((name) => ({
      id: `id-of-${name}`,
      name,
      role: 'voter',
      isOnline: true,
      version: '1.0',
      system: { name: 'shop', architecture: 'x86_64', target: 'cloud', version: '1.0', state: 'good' },
      disk: { sizeBytes: 32e9, freeBytes: 24e9 },
      ...fleetMarks.machine,
    })),
    problems: [],
    addons: [{ name: 'fleet', state: 'running' }],
    updates: { channel: 'stable', paused: false, pin: null, text: '', failures: [], skipped: [] },
    manifests: [],
    backup: null,
    configuration: null,
    request: null,
    ...fields,
  };
}
