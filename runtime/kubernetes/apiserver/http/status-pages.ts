/** Serves `/statusz` and `/flagz`: as text for people, or as an object if the client asks for that kind. */
import { timeOf } from '../../../base/clock.ts';
import { fullVersion, servedKubernetes } from '../../../base/kubernetes-version.ts';
import type { HttpAnswer, HttpRequest } from './exchange.ts';
import { rawJsonAnswer, textAnswer } from './plain-answers.ts';

export const statusPaths: readonly string[] = ['/flagz', '/statusz'];

/** @returns null for other paths */
export function serveStatusPage(
  { path, headers }: HttpRequest,
  listPaths: () => readonly string[],
): HttpAnswer | null {
  if (!statusPaths.includes(path)) return null;
  const { kind, fields, lines } = path === '/flagz' ? flagsPage : statusPage(listPaths());
  const asked = headers.accept?.split(',').map((one) => one.replaceAll(' ', '').split(';')) ?? [];
  const parts = asked.find((one) => one[0] === 'application/json' && one.includes(`as=${kind}`));
  if (parts === undefined) return textAnswer(200, `kube-apiserver ${path.slice(1)}\n\n${lines.join('\n')}\n`);
  const apiVersion = `config.k8s.io/${parts.includes('v=v1alpha1') ? 'v1alpha1' : 'v1beta1'}`;
  return rawJsonAnswer(200, { kind, apiVersion, metadata: { name: 'kube-apiserver' }, ...fields });
}

const flagsPage = {
  kind: 'Flagz',
  fields: { flags: {} },
  lines: ["Trivet's API server has no flags. Its settings are in the section `api` of the configuration."],
};

function statusPage(all: readonly string[]) {
  const fields = {
    startTime: timeOf(performance.timeOrigin),
    uptimeSeconds: Math.floor(process.uptime()),
    binaryVersion: fullVersion,
    emulationVersion: servedKubernetes,
    paths: all.filter((path) => /^\/(\w+z|metrics|version)$/.test(path)),
  };
  const lines = Object.entries(fields).map(([name, value]) => `${name}: ${[value].flat().join(' ')}`);
  return { kind: 'Statusz', fields, lines };
}
