/**
 * Removes the addon's own objects, and its entries in the status of users' objects. Objects on which the user
 * has restricted access stay, for when the addon returns.
 */

import { timeOf } from '../../../base/clock.ts';
import { ApiError } from '../../../kubernetes/api/status.ts';
import { type Resource, resources } from '../../../kubernetes/client/object-ref.ts';
import { perform, removalOf, type Write } from '../../../kubernetes/client/writes.ts';
import { isOfGateway } from '../../../kubernetes/network/services/service-elements.ts';
import type { CleanUpContext } from '../../component.ts';
import {
  className,
  controllerName,
  ingressResources,
  isOwnGateway,
  isOwnIngress,
} from '../../ingress-api/classes.ts';
import { gatewayResources } from '../../ingress-api/gateway-api.ts';
import { servingAnnotation } from '../../ingress-api/serving-nodes.ts';
import { classAnnotation } from '../routes/gateway-address.ts';
import { serviceRef } from './own-objects.ts';
import { hasSourceRanges } from './own-services.ts';
import { conditionsOf, ifChanged, isOwnParent, statusWrite } from './plan-status.ts';
import { markWrite } from './run-status.ts';

const disabled = { code: 'Pending', message: 'the addon is disabled; run "trivet enable ingress"' };

export async function cleanUp({ client, clock }: Omit<CleanUpContext, 'deleteData'>): Promise<void> {
  const list = <Type>(of: Resource<Type>) =>
    client.list({ ...of, namespace: '' }).then(
      ({ items }) => items,
      (error: unknown) => (error instanceof ApiError && error.code === 404 ? [] : Promise.reject(error)),
    );
  const { ingresses, ingressClasses } = ingressResources;
  const { gateways, gatewayClasses, httpRoutes } = gatewayResources;
  const [ofIngresses, ofGateways] = [await list(ingressClasses), await list(gatewayClasses)];
  const writes: Write[] = [];
  for (const one of (await client.list({ ...resources.services, namespace: serviceRef.namespace })).items)
    if ((isOfGateway(one) || one.metadata.name === serviceRef.name) && !hasSourceRanges(one))
      writes.push(removalOf(resources.services, one));
  for (const one of await list(ingresses))
    if (isOwnIngress(one, ofIngresses))
      writes.push(statusWrite(ingresses, one, { loadBalancer: { ingress: null } }));
  for (const one of await list(gateways)) {
    const conditions = conditionsOf(one, one.status, timeOf(clock.wallNow()), {
      Accepted: disabled,
      Programmed: disabled,
    });
    if (isOwnGateway(one, ofGateways))
      writes.push(...ifChanged(gateways, one, { addresses: [], listeners: [], conditions }));
  }
  for (const one of await list(httpRoutes))
    writes.push(
      ...ifChanged(httpRoutes, one, {
        parents: (one.status?.parents ?? []).filter((entry) => !isOwnParent(entry)),
      }),
    );
  for (const node of await list(resources.nodes))
    if (node.metadata.annotations?.[servingAnnotation] !== undefined) writes.push(markWrite(node, null));
  // The classes go last, because a repeated call needs them to recognise the addon's objects.
  for (const one of ofIngresses)
    if (one.metadata.name === className && one.spec?.controller === controllerName)
      writes.push(removalOf(ingressClasses, one));
  for (const one of ofGateways)
    if (
      one.metadata.name === className &&
      one.spec?.controllerName === controllerName &&
      one.metadata.annotations?.[classAnnotation] === undefined
    )
      writes.push(removalOf(gatewayClasses, one));
  for (const write of writes) await perform(client, write);
}
