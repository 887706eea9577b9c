/** The load of the machines over time. */
import { useState } from 'preact/hooks';
import type { Graph } from '../../views.ts';
import { useView } from '../api.ts';
import { Command, Empty, Loading, type ScreenProps } from '../parts/blocks.tsx';
import { Charts, HoursChoice } from '../parts/chart.tsx';

export function Graphs({ site: { hasMonitoring } }: ScreenProps) {
  const [hours, setHours] = useState(1);
  const isMissing = hours > 1 && !hasMonitoring;
  const { value, failure } = useView<Graph[]>('graphs', { hours: String(hours) }, isMissing ? 0 : 15);
  const graphs = value && !failure ? <Charts graphs={value} /> : <Loading failure={failure} />;
  return (
    <>
      <div class="heading">
        <h1>Graphs</h1>
        <HoursChoice value={hours} onChange={setHours} />
      </div>
      {isMissing ? (
        <Empty>
          Each machine remembers its last hour. The addon monitoring keeps a longer history.
          <Command text="trivet enable monitoring" />
        </Empty>
      ) : (
        graphs
      )}
    </>
  );
}
