/**
 * The entry point of the agent's worker threads. There are threads for the core, for work on the datastore's
 * files, for certificates, and for fetching manifests. Each thread loads only the modules that it needs. This
 * matters because the core is most of the agent's code, and the other threads do not need it.
 */
import { type MessagePort, parentPort, workerData } from 'node:worker_threads';
import { coreNiceness, ordinaryNiceness, setNiceness } from './thread-priority.ts';

if (parentPort === null) throw new Error('core-thread.ts runs only as a worker thread');

const roles: Readonly<Record<string, (port: MessagePort) => Promise<void>>> = {
  storage: async (port) => {
    const { runStorageThread } = await import('../../datastore/storage-thread.ts');
    runStorageThread(port);
  },
  certificates: async (port) => {
    setNiceness(ordinaryNiceness);
    const { runCertificateThread } = await import('../../cluster/certificates/thread.ts');
    runCertificateThread(port);
  },
  manifests: async (port) => {
    setNiceness(ordinaryNiceness);
    const { runJobs } = await import('../../base/threads/jobs.ts');
    runJobs(port, () => import('../../components/manifests/read/fetch/fetch-source.ts'));
  },
  siteCertificates: async (port) => {
    setNiceness(ordinaryNiceness);
    const { runJobs } = await import('../../base/threads/jobs.ts');
    runJobs(port, () => import('../../components/certificates/signing.ts'));
  },
  core: async (port) => {
    setNiceness(coreNiceness);
    const { runCore } = await import('./run-core.ts');
    runCore(port, workerData.config, workerData.storePort);
    const { settleAfterStart } = await import('../settle.ts');
    void settleAfterStart();
    const { adaptV8Flags } = await import('./v8-flags.ts');
    void adaptV8Flags();
  },
};

void roles[workerData.role]?.(parentPort);
