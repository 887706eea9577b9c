/**
 * A test that imports this file first runs under the newest release of Kubernetes. Other tests in one process
 * run under the oldest. `node --import` with this file tries any test under the newest.
 */
import { newestRelease, serveRelease } from '../base/kubernetes-release.ts';

serveRelease(newestRelease);
