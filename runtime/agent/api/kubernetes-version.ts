/**
 * The answer to `/version`. Clients use the minor version to decide which features they can use.
 * (k8s.io/apimachinery/pkg/version)
 */
import { commit, version } from '../../base/version.ts';

/** The version of the definitions from which the schemas are generated. */
export const kubernetesRelease = '1.32.3';

export function kubernetesVersion(): Readonly<Record<string, string>> {
  const [major = '', minor = ''] = kubernetesRelease.split('.');
  const hash = commit();
  return {
    major,
    minor,
    gitVersion: `v${kubernetesRelease}+trivet.${version}`,
    gitCommit: hash.replace('+', ''),
    gitTreeState: hash.endsWith('+') ? 'dirty' : 'clean',
    // A fixed date, because builds must be reproducible.
    buildDate: '1970-01-01T00:00:00Z',
    goVersion: 'none',
    compiler: `node ${process.version}`,
    platform: `${process.platform}/${process.arch === 'x64' ? 'amd64' : process.arch}`,
  };
}
