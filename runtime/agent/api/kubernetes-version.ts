/**
 * The answer to `/version`. Clients use the minor version to decide which features they can use.
 * (k8s.io/apimachinery/pkg/version)
 */
import { fullVersion, servedKubernetes } from '../../base/kubernetes-version.ts';
import { commit, version } from '../../base/version.ts';

export function kubernetesVersion(): Readonly<Record<string, string>> {
  const [major = '', minor = ''] = servedKubernetes.split('.');
  const hash = commit();
  return {
    major,
    minor,
    emulationMajor: major,
    emulationMinor: minor,
    minCompatibilityMajor: major,
    minCompatibilityMinor: String(Number(minor) - 1),
    gitVersion: `v${fullVersion}+trivet.${version}`,
    gitCommit: hash.replace('+', ''),
    gitTreeState: hash.endsWith('+') ? 'dirty' : 'clean',
    // A fixed date, because builds must be reproducible.
    buildDate: '1970-01-01T00:00:00Z',
    goVersion: 'none',
    compiler: `node ${process.version}`,
    platform: `${process.platform}/${process.arch === 'x64' ? 'amd64' : process.arch}`,
  };
}
