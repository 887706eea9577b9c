/**
 * Runs the component on several nodes in this process. They share one API server, and call each other
 * directly.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import type { Test } from 'tap';
import { realClock } from '../../../base/clock.ts';
import { resources } from '../../../kubernetes/client/object-ref.ts';
import { namespaceOf, openCluster } from '../../../kubernetes/controllers/testing/open-cluster.ts';
import type { ComponentContext, NodeCall, Server } from '../../component.ts';
import { answerCall } from '../../runner/node-calls.ts';
import { blobOf, mediaTypes, ownArchitecture } from '../manifest.ts';
import { servePeers } from '../peers/serve-peers.ts';
import { type ImageSite, openSite } from '../site.ts';

/** A test changes `state` and `calls`. */
export interface TestSite extends ImageSite {
  readonly state: {
    obstacle: string | null;
    freeBytes: number;
    passed: number;
    is: 'online' | 'offline';
  };
  readonly calls: Record<string, NodeCall>;
  /** Returns the node as it is after a restart without a quorum. */
  readonly restarted: () => ImageSite;
}

export async function openSites(t: Test) {
  const api = await openCluster(t);
  await api.client.create(resources.namespaces, namespaceOf('kube-system'));
  const directory = mkdtempSync(path.join(tmpdir(), 'sites-'));
  const ending = new AbortController();
  t.teardown(() => {
    ending.abort();
    rmSync(directory, { recursive: true, maxRetries: 5 });
  });
  const sites = new Map<string, TestSite>();
  const handleAs: Server['handleAs'] = async (user, request) => {
    const [, node = '', call = ''] = /nodes\/(.*)\/proxy\/calls\/(.*)/.exec(request.path) ?? [];
    const site = sites.get(node);
    if (site === undefined) return await api.server.handleAs(user, request);
    return await answerCall(site.calls[call] ?? null, request, user);
  };
  const members = {
    known: () => [...sites.keys()].map((name) => ({ name })),
    isOnline: (name: string) => sites.get(name)?.state.is !== 'offline',
    listen: () => {},
  };
  const add = (name: string, more: Partial<ImageSite> = {}): TestSite => {
    const state: TestSite['state'] = { obstacle: null, freeBytes: 9e9, passed: 0, is: 'online' };
    const dataDirectory = mkdtempSync(path.join(directory, name));
    const containers = { engine: path.join(directory, 'socket'), images: directory };
    const context = {
      config: () => ({ dataDirectory, containers, cluster: {}, registries: [] }),
      server: { handleAs },
      serving: state,
      members,
      nodeName: () => name,
      runningNode: () => ({}),
      clock: {
        ...realClock,
        now: () => realClock.now() + state.passed,
        after: (milliseconds: number, run: () => void) => realClock.after(Math.min(milliseconds, 50), run),
      },
      log: { debug() {}, info() {}, warn() {} },
      signal: ending.signal,
    } as unknown as ComponentContext;
    const space = () => ({ sizeBytes: 1e10, freeBytes: state.freeBytes, reservedBytes: 0, freeInodes: 1 });
    const site = { ...openSite(context, space), ...more };
    const cutOff = {
      server: { handleAs: () => new Promise<never>(() => {}) },
      serving: { obstacle: 'lost', lost: ending.signal },
    };
    const restarted = () => ({ ...openSite({ ...context, ...cutOff }, space), ...more });
    sites.set(name, { ...site, state, calls: { ...servePeers(site) }, restarted });
    return sites.get(name)!;
  };
  return { add, directory, client: api.client, server: api.server };
}

/** Returns an image with one layer that is not compressed. */
export function testImage(layer: Buffer, more: object = {}) {
  const json = (value: object) => Buffer.from(JSON.stringify(value));
  const part = (kind: string, bytes: Buffer) => ({
    mediaType: `application/vnd.oci.image.${kind}`,
    ...blobOf(bytes),
  });
  const rootfs = { type: 'layers', diff_ids: [blobOf(layer).digest] };
  const config = json({ os: 'linux', architecture: ownArchitecture, rootfs, ...more });
  const mediaType = mediaTypes.manifest;
  const manifest = json({
    schemaVersion: 2,
    mediaType,
    config: part('config.v1+json', config),
    layers: [part('layer.v1.tar', layer)],
  });
  return { layer, config, manifest, target: { mediaType, ...blobOf(manifest) } };
}

export async function storeBlobs({ blobs }: ImageSite, ...contents: readonly Buffer[]): Promise<void> {
  for (const bytes of contents) {
    await blobs.append('test', 0, [bytes]);
    await blobs.commit('test', blobOf(bytes).digest);
  }
}
