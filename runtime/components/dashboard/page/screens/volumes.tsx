/** The volumes: where the copies of each are, who uses it, and how full it is. */
import type { VolumeUse } from '../../views.ts';
import { useView } from '../api.ts';
import { bytes, copiesText, facts, isTroubled, worstFirst } from '../format.ts';
import { Command, Empty, Meter, Row, type ScreenProps } from '../parts/blocks.tsx';

export function Volumes({ site: { volumes } }: ScreenProps) {
  const { value: use } = useView<VolumeUse>('volumes', {}, 15);
  return (
    <>
      <h1>Volumes</h1>
      {volumes.length === 0 && <Empty>There are no volumes that you may see.</Empty>}
      <ul class="columns cards copied">
        {worstFirst(volumes).map((volume) => {
          const { namespace, name, state, advice, copies, sizeBytes, storageClass, users } = volume;
          const room = use?.[`${namespace}/${name}`];
          return (
            <Row
              key={`${namespace}/${name}`}
              name={name}
              state={state}
              text={facts(
                namespace || 'no claim',
                !room?.isOfDisk && bytes(sizeBytes),
                storageClass,
                copies.length > 0 && `on ${copiesText(copies)}`,
                volume.driver && `by ${volume.driver}`,
              )}
            >
              {room && (
                <Meter
                  name={room.isOfDisk ? 'The disk that it shares' : 'Volume'}
                  share={room.share}
                  text={facts(`${bytes(room.usedBytes)} used`, `${bytes(room.freeBytes)} left`)}
                />
              )}
              {users.length > 0 && <small>Used by {users.join(', ')}</small>}
              {advice && <small>{advice}</small>}
              {isTroubled(volume) && (
                <Command
                  text={
                    namespace ? `kubectl -n ${namespace} describe pvc ${name}` : `kubectl describe pv ${name}`
                  }
                />
              )}
            </Row>
          );
        })}
      </ul>
    </>
  );
}
