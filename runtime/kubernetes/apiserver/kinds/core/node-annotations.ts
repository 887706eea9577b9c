/**
 * Checks two old node annotations. `spec.taints` has replaced them, but kube-apiserver still checks them.
 * (pkg/apis/core/validation, ValidateNodeSpecificAnnotations) Pure.
 */
import type { Taint } from '../../../api/schemas/generated/types/api-core-v1.ts';
import type { FieldError } from '../../../api/status.ts';
import { invalidValue, required } from '../field-errors.ts';
import { inList } from '../meta/field-checks.ts';
import { checkTaints } from './taints.ts';

const field = 'metadata.annotations';
const taintsKey = 'scheduler.alpha.kubernetes.io/taints';
const avoidKey = 'scheduler.alpha.kubernetes.io/preferAvoidPods';

/**
 * The checked part of an entry in `preferAvoidPods`. Any client can write the annotation, so any field may be
 * missing.
 */
interface AvoidedPod {
  readonly podSignature?: { readonly podController?: { readonly controller?: boolean } | null } | null;
}

export function checkNodeAnnotations(annotations: Readonly<Record<string, string>>): readonly FieldError[] {
  return [
    ...checkAnnotation(annotations, taintsKey, field, (taints) => {
      if (!isListOfObjects(taints)) throw new TypeError('must be a JSON list of taints');
      return checkTaints(taints as unknown as readonly Taint[], `${field}.${taintsKey}`);
    }),
    ...checkAnnotation(annotations, avoidKey, `${field}.AvoidPods`, (avoid) => {
      const { preferAvoidPods: entries = [] } = avoid as { readonly preferAvoidPods?: unknown };
      if (!isListOfObjects(entries)) throw new TypeError('preferAvoidPods must be a list of objects');
      return inList(entries as readonly AvoidedPod[], `${field}.${avoidKey}`, checkAvoided);
    }),
  ];
}

/** @param at the field that the error names if the annotation cannot be read */
function checkAnnotation(
  annotations: Readonly<Record<string, string>>,
  key: string,
  at: string,
  check: (value: object) => readonly FieldError[],
): readonly FieldError[] {
  const text = annotations[key] ?? '';
  if (text === '') return [];
  try {
    const value: unknown = JSON.parse(text);
    if (typeof value !== 'object' || value === null) throw new TypeError('must be a JSON object or list');
    return check(value);
  } catch (error) {
    return [invalidValue(at, key, (error as Error).message)];
  }
}

function isListOfObjects(value: unknown): value is readonly object[] {
  return Array.isArray(value) && value.every((item) => typeof item === 'object' && item !== null);
}

function checkAvoided({ podSignature }: AvoidedPod, at: string): readonly FieldError[] {
  const controller = podSignature?.podController;
  if (!controller) return [required(`${at}.PodSignature`)];
  if (controller.controller === true) return [];
  return [invalidValue(`${at}.PodSignature.PodController.Controller`, false, 'must point to a controller')];
}
