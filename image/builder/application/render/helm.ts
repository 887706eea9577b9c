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
  readonly run: (words: readonly string[], variables?: NodeJS.ProcessEnv) => Promise<string>;
}

const advice =
  'charts need Helm 3.13 or later, which Debian does not have: install it as https://helm.sh/docs/intro/install/ says, and put "helm" on the PATH.';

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
  // Before 3.13, `helm template` cannot ask a server, so a chart's `lookup` of a password would go unnoticed.
  const version = /^v(3\.(1[3-9]|[2-9]\d)|4\.\d)[\w.-]*/.exec(said)?.[0];
  if (version === undefined) throw new BuildError('missing-tool', `${advice} This one is ${said.trim()}.`);
  return { version, directory, run };
}
