/** Writes an operator's certificate as a kubeconfig (kubernetes client-go, `clientcmd/api/v1`). */
import { stringify } from 'yaml';
import type { OperatorCertificate } from '../../admin/protocol.ts';

export interface KubeconfigParts
  extends Pick<OperatorCertificate, 'operator' | 'certificate' | 'caCertificate' | 'kubeconfig'> {
  /** The name of the cluster on this workstation. */
  readonly cluster: string;
  /** The default namespace of kubectl. */
  readonly namespace?: string | undefined;
  /** At least one node, unless there is `floating`. The first one is used by default. */
  readonly nodes: readonly KubeconfigNode[];
  /** The cluster's floating address. It is used by default, instead of the first node. */
  readonly floating?: KubeconfigNode | null;
  /** PKCS #8 in PEM. */
  readonly privateKey: string;
  /** Makes the kubeconfig name this file, instead of containing the key. */
  readonly keyFile?: string;
}

export interface KubeconfigNode {
  readonly name: string;
  /** An IPv6 address has no brackets here. */
  readonly host: string;
  /** The port of the Kubernetes API. */
  readonly port: number;
}

/** Every node's certificate is valid for this name, so kubectl can use any address of a node. */
const serverName = 'kubernetes';

/**
 * Returns YAML that contains the private key. The context with the cluster's name uses the first node. Each
 * node also has a context of its own, `CLUSTER-NODE`, because kubectl does not try a second server by itself.
 */
export function formatKubeconfig(parts: KubeconfigParts): string {
  const { cluster, nodes, operator, certificate, caCertificate, privateKey } = parts;
  const user = `${operator}@${cluster}`;
  const authority = base64(caCertificate);
  const [first] = nodes as [KubeconfigNode];
  const named = [
    { name: cluster, node: parts.floating ?? first },
    ...nodes.map((node) => ({ name: `${cluster}-${node.name}`, node })),
  ];
  return stringify(
    {
      apiVersion: 'v1',
      kind: 'Config',
      clusters: named.map(({ name, node }) => ({
        name,
        cluster: {
          server: `https://${node.host.includes(':') ? `[${node.host}]` : node.host}:${node.port}`,
          'tls-server-name': serverName,
          'certificate-authority-data': authority,
        },
      })),
      users: [
        {
          name: user,
          user: {
            'client-certificate-data': base64(certificate),
            ...(parts.keyFile ? { 'client-key': parts.keyFile } : { 'client-key-data': base64(privateKey) }),
            ...(parts.kubeconfig && {
              extensions: [{ name: 'trivet', extension: { id: parts.kubeconfig.id } }],
            }),
          },
        },
      ],
      contexts: named.map(({ name }) => ({
        name,
        context: { cluster: name, user, namespace: parts.namespace },
      })),
      'current-context': cluster,
    },
    { lineWidth: 0 },
  );
}

function base64(text: string): string {
  return Buffer.from(text, 'utf8').toString('base64');
}
