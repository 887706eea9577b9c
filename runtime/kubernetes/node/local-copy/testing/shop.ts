/**
 * An application for tests without a quorum. Its web pod has a Secret and a pulled `:latest` image. It shows
 * the sales from its database, which has a claim, and which it reaches by the Service's name.
 */
import { type ChildProcess, execFileSync } from 'node:child_process';
import { once } from 'node:events';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { writeImage } from '../../engine/testing/write-image.ts';

export const pagePath = '/cgi-bin/page';
/** The page has the Secret's word, and a text that the database chooses at its first start. */
export const pagePattern = /^sesame [0-9a-f-]{36}$/;
/** The words with which kubectl lists each pod's name, readiness, restarts and address. */
export const listPods = [
  'get',
  'pods',
  '--no-headers',
  '-o',
  'custom-columns=N:.metadata.name,R:.status.containerStatuses[0].ready,C:.status.containerStatuses[0].restartCount,A:.status.podIP',
];

const login = 'shop:s3cret';
const busybox = path.resolve(
  import.meta.dirname,
  '../../../../../out/reference-tools/containers/usr/bin/busybox',
);

/** Serves the shop's image on the loopback of the network in which `spawn` starts a program. */
export async function serveShopImage(
  directory: string,
  spawn: (program: string, words: string[]) => ChildProcess,
): Promise<{ readonly port: number; readonly close: () => void }> {
  const layer = path.join(directory, 'layer.tar');
  writeImage(directory, busybox, { name: 'shop' });
  execFileSync('tar', ['-c', '-f', layer, '-C', path.join(directory, 'rootfs'), '.']);
  const program = fileURLToPath(import.meta.resolve('../../engine/testing/registry-server.ts'));
  const server = spawn(process.execPath, [program, layer, 'shop', login]);
  const [port] = await once(createInterface(server.stdout!), 'line');
  return { port: Number(port), close: () => server.stdin?.end() };
}

/** Returns the manifest, with the page at the node port 30080. `till` must never run twice. */
export function shopManifest(registry: string, nodeName: string): string {
  const auths = { [registry]: { auth: btoa(login) } };
  const template = (app: string, script: string, more = ''): string => `
  selector: { matchLabels: { app: ${app} } }
  template:
    metadata: { labels: { app: ${app} } }
    spec:
      affinity:
        nodeAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              preference: { matchFields: [{ key: metadata.name, operator: In, values: [${nodeName}] }] }
      imagePullSecrets: [{ name: login }]
      terminationGracePeriodSeconds: 1
      containers:
        - name: main
          image: ${registry}/shop:latest
          command: [sh, -c, ${JSON.stringify(`${script}; exec httpd -f -p 80 -h /www`)}]
          readinessProbe: { tcpSocket: { port: 80 }, periodSeconds: 3, timeoutSeconds: 10 }
          ${more}`;
  const page =
    '#!/bin/sh\\necho Content-Type: text/plain\\r; echo \\r; echo $WORD `timeout 8 wget -qO- http://db/sales`';
  return `---
{ apiVersion: v1, kind: Secret, metadata: { name: shop }, stringData: { WORD: sesame } }
---
apiVersion: v1
kind: Secret
metadata: { name: login }
type: kubernetes.io/dockerconfigjson
stringData: { .dockerconfigjson: '${JSON.stringify({ auths })}' }
---
{ apiVersion: v1, kind: Service, metadata: { name: db }, spec: { selector: { app: db }, ports: [{ port: 80 }] } }
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { type: NodePort, selector: { app: web }, ports: [{ port: 80, nodePort: 30080 }] }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: db }
spec:${template('db', '[ -s /www/sales ] || cat /proc/sys/kernel/random/uuid >/www/sales; sync /www/sales /www', 'volumeMounts: [{ name: data, mountPath: /www }]')}
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Mi } } }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:${template('web', `mkdir -p /www/cgi-bin; printf '${page}' >/www${pagePath}; chmod +x /www${pagePath}`, 'envFrom: [{ secretRef: { name: shop } }]')}
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: till }
spec:${template('till', 'mkdir /www')}
  strategy: { type: Recreate }
`;
}
