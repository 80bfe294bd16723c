// SPDX-License-Identifier: Apache-2.0
//
// Lines over time, with the latest values above them. The pointer and the arrow keys read earlier values. For a
// service's requests, errors and latency, use TrafficCharts (traffic_charts.tsx).
import { useState } from "preact/hooks";
import { kChartSize, nearest, pathOf, topOf, xOf, type Point } from "../model/chart";
import { formatClock } from "../model/format";
import { Card } from "./live";

export interface Line {
  /** Follows the value: "per second", "p99". */
  name: string;
  points: Point[];
  tone?: "accent" | "bad" | "other";
}

interface TimeChartProps {
  title: string;
  lines: Line[];
  /** Milliseconds since the epoch. */
  from: number;
  to: number;
  format: (value: number) => string;
  /** Moments to mark, such as changes. */
  marks?: { time: number; text: string }[];
}

const kKeySteps = 60;

export function TimeChart({ title, lines, from, to, format, marks = [] }: TimeChartProps) {
  const [pointed, setPointed] = useState<number | null>(null);
  const frame = { from, to, top: topOf(lines.flatMap((line) => line.points)) };
  const clock = (time: number, digits = 5) => formatClock(time).slice(0, digits);
  const point = (event: PointerEvent) => {
    const box = (event.currentTarget as Element).getBoundingClientRect();
    setPointed(from + ((event.clientX - box.left) / box.width) * (to - from));
  };
  const step = (event: KeyboardEvent) => {
    const direction = { ArrowLeft: -1, ArrowRight: 1 }[event.key];
    if (direction === undefined) return;
    setPointed(Math.min(to, Math.max(from, (pointed ?? to) + (direction * (to - from)) / kKeySteps)));
  };
  const leave = () => setPointed(null);
  const rule = (time: number) => `M${xOf(time, frame)} 0V${kChartSize}`;
  return (
    <Card title={title} class="chart" actions={pointed !== null && <span class="muted">{clock(pointed, 8)}</span>}>
      <p class="chart-values">
        {lines.map((line) => {
          const value = nearest(line.points, pointed ?? to)?.[1] ?? null;
          return (
            <span key={line.name} class={`chart-${line.tone ?? "accent"}`}>
              <strong>{value === null ? "–" : format(value)}</strong> {line.name}
            </span>
          );
        })}
      </p>
      <span class="chart-axis">{format(frame.top)}</span>
      <div role="img" aria-label={`${title} over time`} tabIndex={0} onKeyDown={step} onBlur={leave}>
        <svg viewBox={`0 0 ${kChartSize} ${kChartSize}`} preserveAspectRatio="none" onPointerMove={point} onPointerLeave={leave}>
          {marks
            .filter(({ time }) => time >= from && time <= to)
            .map(({ time, text }) => (
              <path key={`${time} ${text}`} class="chart-mark" d={rule(time)}>
                <title>{text}</title>
              </path>
            ))}
          {lines.map((line) => (
            <path key={line.name} class={`chart-line chart-${line.tone ?? "accent"}`} d={pathOf(line.points, frame)} />
          ))}
          {pointed !== null && <path class="chart-pointer" d={rule(pointed)} />}
        </svg>
      </div>
      <p class="chart-axis">
        <span>{clock(from)}</span>
        <span>{clock(to)}</span>
      </p>
    </Card>
  );
}
