/**
 * Compares the objects of an application with each other, and with the site that runs them. `recipe check`,
 * `build`, `up` and `fleet apply` all call `checkApplication`. Pure, and linear in the size of the objects.
 */
import type { Reports } from '../../../../runtime/components/manifests/read/defaults/restart-on-change.ts';
import type { ParsedManifest } from '../../../../runtime/components/manifests/read/parse/parse-manifests.ts';
import { checkAnnotationNames } from './annotation-names.ts';
import { Application, type Finding, type Site } from './application.ts';
import { checkClasses } from './classes.ts';
import { checkDevices } from './devices.ts';
import { checkHostPaths } from './host-paths.ts';
import { checkHostPorts } from './host-ports.ts';
import { checkPodReferences } from './pod-references.ts';
import { checkRoutes } from './routes.ts';
import { checkServices } from './services.ts';

const checks = [
  checkPodReferences,
  checkServices,
  checkRoutes,
  checkClasses,
  checkHostPaths,
  checkHostPorts,
  checkDevices,
  checkAnnotationNames,
];

/**
 * Reports a certain finding as a fault, and all others as warnings.
 * @param forms each form of each object, with stand-ins for generated values. They need not be valid.
 */
export function checkApplication(forms: readonly ParsedManifest[], site: Site, reports: Reports): void {
  const application = new Application(forms, site);
  // Both forms of a chart's object give the same finding.
  const reported = new Set<string>();
  for (const finding of checks.flatMap((check) => check(application))) {
    const text = describeFinding(finding);
    if (reported.has(text)) continue;
    reported.add(text);
    (finding.isCertain ? reports.fault : reports.warn)(text);
  }
}

function describeFinding({ manifest: { object, placeOf }, path, message }: Finding): string {
  return `${placeOf(path)}: ${object.kind} ${object.metadata.name}: ${message}`.replace(/\p{Cc}/gu, ' ');
}
