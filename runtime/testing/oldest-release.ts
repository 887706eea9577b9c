/**
 * A test that imports this file first runs under the oldest release of Kubernetes, because it expects that
 * release's messages or resources. Other tests run under the newest, as new clusters do.
 */
import { oldestRelease, serveRelease } from '../base/kubernetes-release.ts';

serveRelease(oldestRelease);
