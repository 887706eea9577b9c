/** The user's own Helm. It gets an empty kubeconfig, so it never sees the user's clusters. */
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { BuildError } from '../../../base/build-error.ts';
import { findSudoUsersFile } from '../../../base/process/sudo-user.ts';
import { runRenderer } from './run-renderer.ts';

export interface Helm {
  readonly version: string;
  /** For temporary files. */
  readonly directory: string;
  /** Whether `helm template` can ask a server, which came with 3.13. */
  readonly canLookUp: boolean;
  readonly run: (words: readonly string[], variables?: NodeJS.ProcessEnv) => Promise<string>;
}

const advice =
  'charts need Helm 3 or 4, which Debian does not have: install it as https://helm.sh/docs/intro/install/ says, and put "helm" on the PATH.';

export async function openHelm(directory: string, environment: NodeJS.ProcessEnv): Promise<Helm> {
  const kubeconfig = path.join(directory, 'kubeconfig');
  await writeFile(kubeconfig, 'apiVersion: v1\nkind: Config\n', { mode: 0o600 });
  const kept = Object.entries(environment).filter(
    ([name]) => !/^(KUBE|HELM_(KUBE|DEBUG|DRIVER|NAMESPACE))/.test(name),
  );
  const repositories =
    environment.HELM_CONFIG_HOME || environment.XDG_CONFIG_HOME
      ? undefined
      : findSudoUsersFile(environment, '.config/helm/repositories.yaml');
  const run: Helm['run'] = (words, variables) =>
    runRenderer('Helm', ['helm', '--kubeconfig', kubeconfig, ...words], {
      HELM_REPOSITORY_CONFIG: repositories,
      ...Object.fromEntries(kept),
      TZ: 'UTC',
      KUBECACHEDIR: directory,
      ...variables,
    });
  const said = await run(['version', '--short']).catch((error: BuildError) => {
    throw new BuildError(
      'missing-tool',
      error.code === 'missing-tool' ? advice : `${advice} ${error.message}`,
    );
  });
  const version = /^v[34]\.\d[\w.-]*/.exec(said)?.[0];
  if (version === undefined) throw new BuildError('missing-tool', `${advice} This one is ${said.trim()}.`);
  return { version, directory, run, canLookUp: !/^v3\.(\d|1[0-2])\./.test(version) };
}
