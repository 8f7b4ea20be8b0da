import { type ReactElement, useState } from "react";
import { call } from "../data/client";
import { useGrid } from "../data/grid";
import { usePolling } from "../data/polling";
import type { Counters } from "../data/types";
import { Card } from "../parts/layout";

const spanMs = 60_000;

function Chart({
  title,
  samples,
  counter,
}: {
  title: string;
  samples: Counters[];
  counter: "locates" | "changes";
}): ReactElement {
  const points = samples.slice(1).map((sample, i) => {
    const [before, time] = [samples[i]!, Date.parse(sample.time)];
    // A counter falls when its replica restarts.
    return {
      time,
      rate: (Math.max(sample[counter] - before[counter], 0) * 1000) / Math.max(time - Date.parse(before.time), 1),
    };
  });
  const { time: end, rate: current } = points.at(-1) ?? { time: 0, rate: 0 };
  const peak = Math.max(0, ...points.map(({ rate }) => rate));
  const line = points
    .map(({ time, rate }) => `${100 - (100 * (end - time)) / spanMs} ${98 - (90 * rate) / Math.max(peak, 1)}`)
    .reverse()
    .join(" ");
  const perSecond = (rate: number): string => `${Math.round(rate).toLocaleString("en")} /s`;
  return (
    <Card title={title} aside={<strong>{perSecond(current)}</strong>}>
      <figure className="chart">
        <svg viewBox="0 0 100 100" preserveAspectRatio="none" aria-hidden>
          <path className="rules" d="M0 8H100M0 53H100M0 98H100" />
          {line && <path className="area" d={`M${line}V98H100z`} />}
          {line && <path className="line" d={`M${line}`} />}
        </svg>
        <figcaption className="muted">
          <span>a minute ago</span>
          <span>peak {perSecond(peak)}</span>
          <span>now</span>
        </figcaption>
      </figure>
    </Card>
  );
}

export function Rates(): ReactElement {
  const [samples, setSamples] = useState<Counters[]>([]);
  usePolling("counters", 1000, () => async (signal) => {
    const sample = await call<Counters>("counters", { signal });
    setSamples((all) => [
      ...all.filter(({ time }) => Date.parse(sample.time) - Date.parse(time) < spanMs + 2000),
      sample,
    ]);
  });
  return (
    <div className="pair">
      <Chart title={`Locates at ${useGrid().caller.replica}`} samples={samples} counter="locates" />
      <Chart title="Changes" samples={samples} counter="changes" />
    </div>
  );
}
