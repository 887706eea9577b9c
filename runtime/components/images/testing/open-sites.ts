/**
 * Runs the component on several nodes in this process. They share one API server, and call each other
 * directly.
 */
import path from 'node:path';
import type { Test } from 'tap';
import { realClock } from '../../../base/clock.ts';
import type { NodeCall } from '../../component.ts';
import { openTestSite, type TestNode } from '../../testing/test-site.ts';
import { blobOf, mediaTypes, ownArchitecture } from '../manifest.ts';
import { servePeers } from '../peers/serve-peers.ts';
import { type ImageSite, openSite } from '../site.ts';

/** A test changes `node`, `state` and `calls`. */
export interface TestSite extends ImageSite {
  readonly node: TestNode;
  readonly state: { freeBytes: number; passed: number };
  readonly calls: Record<string, NodeCall>;
  /** Returns the node as it is after a restart without a quorum. */
  readonly restarted: () => ImageSite;
}

export async function openSites(t: Test) {
  const cluster = await openTestSite(t, { namespaces: ['kube-system'] });
  const { directory } = cluster;
  const add = (name: string, more: Partial<ImageSite> = {}): TestSite => {
    const state = { freeBytes: 9e9, passed: 0 };
    const node = cluster.addNode(name, {
      containers: { engine: path.join(directory, 'socket'), images: directory },
    });
    const context = node.context({
      runningNode: () => ({}) as never,
      clock: {
        ...realClock,
        now: () => realClock.now() + state.passed,
        after: (milliseconds, run) => realClock.after(Math.min(milliseconds, 50), run),
      },
    });
    const space = () => ({ sizeBytes: 1e10, freeBytes: state.freeBytes, reservedBytes: 0, freeInodes: 1 });
    const site = { ...openSite(context, space), ...more };
    const cutOff = {
      server: { handleAs: () => new Promise<never>(() => {}) },
      serving: { obstacle: 'lost', lost: cluster.signal },
    };
    const restarted = () => ({ ...openSite({ ...context, ...cutOff }, space), ...more });
    const calls = { ...servePeers(site) };
    node.running = { calls };
    return { ...site, node, state, calls, restarted };
  };
  return Object.assign(cluster, { add });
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
