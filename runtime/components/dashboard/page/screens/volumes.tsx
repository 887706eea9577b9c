/** The claims for volumes: where each is, who uses it, and how full it is. */
import type { VolumeUse } from '../../views.ts';
import { useView } from '../api.ts';
import { bytes, facts, isTroubled, worstFirst } from '../format.ts';
import { Command, Empty, Meter, Row, type ScreenProps } from '../parts/blocks.tsx';

export function Volumes({ site: { volumes } }: ScreenProps) {
  const { value: use } = useView<VolumeUse>('volumes', {}, 15);
  return (
    <>
      <h1>Volumes</h1>
      {volumes.length === 0 && <Empty>There are no volumes that you may see.</Empty>}
      <ul class="columns cards copied">
        {worstFirst(volumes).map((volume) => {
          const { namespace, name, state, node, sizeBytes, storageClass, users } = volume;
          const used = use?.[`${namespace}/${name}`];
          return (
            <Row
              key={`${namespace}/${name}`}
              name={name}
              state={state}
              text={facts(namespace, bytes(sizeBytes), storageClass, node && `on ${node}`)}
            >
              {used !== undefined && <Meter name={`${bytes(used)} used`} share={used / sizeBytes} />}
              {users.length > 0 && <small>Used by {users.join(', ')}</small>}
              {isTroubled(volume) && <Command text={`kubectl -n ${namespace} describe pvc ${name}`} />}
            </Row>
          );
        })}
      </ul>
    </>
  );
}
