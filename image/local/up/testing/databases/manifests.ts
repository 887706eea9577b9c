/** The manifests for `databases.yaml`, as a newcomer writes them: without a strategy or a checksum. */

export interface Release {
  readonly number: number;
  /** The name of the Deployment. */
  readonly name: string;
  /** Whether the ConfigMap has a setting with which PostgreSQL does not start. */
  readonly isBroken?: boolean;
  /** Whether a Job adds the table `added_NUMBER`. */
  readonly migrates?: boolean;
  /** Whether a further program crashes, while the databases work. */
  readonly hasCrashingWeb?: boolean;
  /** Whether SQLite has a replicated claim of its own. */
  readonly hasSecondClaim?: boolean;
}

export function manifestsOf({
  number,
  name,
  isBroken,
  migrates,
  hasCrashingWeb,
  hasSecondClaim,
}: Release): string {
  const second = (text: string): string => (hasSecondClaim ? text : '');
  return `
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: data }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 256Mi } } }
---
apiVersion: v1
kind: ConfigMap
metadata: { name: settings }
data: { SETTING: ${isBroken ? 'clutser_name' : 'cluster_name'}=${number} }
---
apiVersion: v1
kind: Service
metadata: { name: databases }
spec: { type: NodePort, selector: { app: databases }, ports: [{ port: 8080, nodePort: 30080 }] }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: ${name} }
spec:
  selector: { matchLabels: { name: ${name} } }
  template:
    metadata: { labels: { app: databases, name: ${name} } }
    spec:
      securityContext: { fsGroup: 65534, fsGroupChangePolicy: OnRootMismatch }
      volumes: [{ name: data, persistentVolumeClaim: { claimName: data } }${second(', { name: second, persistentVolumeClaim: { claimName: second } }')}]
      containers:
        - name: main
          image: trivet.local/databases:1
          envFrom: [{ configMapRef: { name: settings } }]
          env: [${second('{ name: SQLITE_FOLDER, value: /second }')}]
          volumeMounts: [{ name: data, mountPath: /data }${second(', { name: second, mountPath: /second }')}]
          readinessProbe: { exec: { command: [pg_isready] }, periodSeconds: 2, timeoutSeconds: 5 }
${migrates ? migrationOf(number) : ''}${hasCrashingWeb ? crashingWeb : ''}${second(secondClaim)}`;
}

const secondClaim = `---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: second }
spec: { storageClassName: replicated, accessModes: [ReadWriteOnce], resources: { requests: { storage: 32Mi } } }
`;

const crashingWeb = `---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers: [{ name: main, image: "trivet.local/databases:1", command: [sh, -c, "exit 1"] }]
`;

function migrationOf(number: number): string {
  const post = `timeout 5 busybox wget -qO- --post-data 'CREATE TABLE IF NOT EXISTS added_${number} (a text)'`;
  const script = `for db in postgres sqlite; do until ${post} http://$DATABASES_SERVICE_HOST:8080/cgi-bin/sql?$db | busybox grep DONE; do sleep 1; done; done`;
  return `---
apiVersion: batch/v1
kind: Job
metadata: { name: migrate }
spec:
  template:
    spec:
      restartPolicy: OnFailure
      containers: [{ name: main, image: "trivet.local/databases:1", command: [sh, -c, "${script}"] }]
`;
}
