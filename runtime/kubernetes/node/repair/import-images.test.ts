import { hash } from 'node:crypto';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { withLease } from '../engine/containerd-api.ts';
import { startEngine, whyNoContainers } from '../engine/testing/engine.ts';
import { systemCopyLabel } from '../images/site-source.ts';
import { importAwaited } from './engine-check.ts';
import { blobFile, keptBlobFile, type OwnEngine } from './engine-files.ts';
import type { ImageCatalog } from './image-catalog.ts';
import { importBlob } from './import-images.ts';

t.setTimeout(120_000);

t.test('images are imported from kept blobs', { skip: whyNoContainers(), timeout: 120_000 }, async (t) => {
  const started = await startEngine();
  t.teardown(() => started.close());
  const { socket, directory } = started.containerd;
  const engine = { root: path.join(directory, 'data'), keptBlobs: path.join(directory, 'kept') } as OwnEngine;
  const blobOf = (text: string) => ({
    mediaType: '',
    digest: `sha256:${hash('sha256', text)}`,
    size: text.length,
  });

  const blob = blobOf('layer');
  mkdirSync(engine.keptBlobs);
  writeFileSync(keptBlobFile(engine, blob.digest), 'layer');
  await withLease(socket, 'test', async (api) => {
    const adopt = api.adopt.bind(api);
    api.adopt = (digest, size) => {
      api.adopt = adopt;
      rmSync(blobFile(engine, digest));
      return adopt(digest, size);
    };
    t.ok(await importBlob(api, engine, blob), 'a garbage collection during the import does no harm');
  });

  const records = ['loaded', 'pulled', 'system'].map((name) => ({
    names: [{ name, labels: name === 'system' ? { [systemCopyLabel]: 'true' } : {} }],
    layers: [{ blob: blobOf(name), chainId: blobOf(name).digest }],
    awaitsImport: true,
  }));
  const catalog = { all: () => records, remove: () => {} } as unknown as ImageCatalog;
  const reports: string[] = [];
  await importAwaited({
    socket,
    engine,
    catalog,
    cri: started.client,
    rootImages: [],
    isLoaded: async (name) => name === 'loaded',
    report: (message) => reports.push(message),
  });
  t.strictSame(reports, ['These images are lost, and need their registry: pulled.']);
});
