/** Standalone pod templates (the kind `PodTemplate`). (pkg/registry/core/podtemplate) Pure. */

import { dnsSubdomain } from '../../../api/objects/name-rules.ts';
import type { JsonObject } from '../../../api/schemas/protobuf/json-value.ts';
import type { Strategy } from '../../handlers/served-kind.ts';
import { checkPodTemplate, setPodTemplateDefaults, warnOfPodTemplate } from './pod-template.ts';

export const podTemplates: Strategy = {
  name: dnsSubdomain,
  countsGenerations: true,
  hasStatus: false,
  setDefaults: (object) => ({
    ...object,
    template: setPodTemplateDefaults((object.template ?? {}) as JsonObject),
  }),
  check: (object) => checkPodTemplate((object.template ?? {}) as JsonObject, 'template'),
  warn: (object, old) =>
    old !== null && old.metadata.generation === object.metadata.generation
      ? []
      : warnOfPodTemplate((object.template ?? {}) as JsonObject, 'template'),
};
