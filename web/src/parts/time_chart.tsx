// SPDX-License-Identifier: Apache-2.0
//
// Lines or a heat map over time, with the changes of that time marked. The pointer and the arrow keys read values.
// For a metric use MetricChart (metric_chart.tsx), and put the charts of a page inside WithChanges (timeline.tsx).
import type { ComponentChildren } from "preact";
import { useContext, useLayoutEffect, useRef, useState } from "preact/hooks";
import { internalLink } from "../model/address";
import { clustered, formatValue, ticksOf, usedBuckets, type Bucket, type Exemplar, type Values } from "../model/chart";
import { formatClock, formatDay } from "../model/format";
import { traceHash } from "../model/route";
import { fixedRange, withRange, type Period } from "../model/time_range";
import type { TimelineEntry } from "../model/timeline";
import "../style/charts.css";
import { Card } from "./live";
import { Plot } from "./plot";
import { PageChanges } from "./timeline";

export interface Line {
  name: string;
  values: Values;
  /** The name of a CSS variable. By default, the lines take the colours of the palette in turn. */
  color?: string;
  link?: string;
}

export interface ChartContent {
  period: Period;
  /** Seconds since the epoch. A new array means new values. */
  times: number[];
  lines: Line[];
  unit: string;
  /** For the legend, if it differs from the axis. */
  format?: (value: number) => string;
  /** The lines are counts, which are drawn as stacked bars. The legend adds them up. */
  bars?: boolean;
  buckets?: Bucket[];
  exemplars?: Exemplar[];
  threshold?: number;
}

interface TimeChartProps {
  title: string;
  /** Null while it is loading or has failed. */
  content: ChartContent | null;
  tall?: boolean;
  actions?: ComponentChildren;
  /** Below the chart. */
  children?: ComponentChildren;
}

const kMaxRowTicks = 6;
const kMaxMarkLines = 8;
/** Of the palette, the most different first. */
const kColorOrder = [0, 8, 1, 5, 7, 3, 4, 2, 6, 11, 10, 9];

export function TimeChart({ title, content, tall = false, actions, children }: TimeChartProps) {
  const box = useRef<HTMLDivElement>(null);
  const [width, setWidth] = useState(0);
  useLayoutEffect(() => {
    const observer = new ResizeObserver(() => setWidth(box.current?.clientWidth ?? 0));
    observer.observe(box.current!);
    return () => observer.disconnect();
  }, []);
  const height = tall ? 300 : 140;
  return (
    <Card title={title} class="chart" actions={actions}>
      <div ref={box} class="chart-box" style={{ minHeight: `${height + 24}px` }}>
        {content !== null && width > 0 && <Drawing title={title} content={content} width={width} height={height} />}
      </div>
      {children}
    </Card>
  );
}

function colorOfLine(line: Line, index: number, count: number): string {
  return line.color ?? (count === 1 ? "--accent" : `--service-${kColorOrder[index % kColorOrder.length]}`);
}

function sumOf(values: Values): number {
  return values.reduce<number>((sum, value) => sum + (value ?? 0), 0);
}

/** The y axis: its ticks, and where a value lies on it, from 0 to 1. */
function scaleOf({ times, lines, unit, threshold, bars }: ChartContent, rows: Bucket[]) {
  if (rows.length > 0) {
    const every = Math.ceil(rows.length / kMaxRowTicks);
    const boundText = (tick: number) => (rows[tick - 1]!.upper === undefined ? "∞" : formatValue(rows[tick - 1]!.upper!, unit));
    const rowOf = (value: number) => rows.filter(({ upper }) => upper !== undefined && upper < value).length;
    return {
      ticks: rows.map((_, row) => row + 1).filter((tick) => (rows.length - tick) % every === 0),
      top: rows.length,
      tickText: boundText,
      shareOf: (value: number) => Math.min(rowOf(value) + 0.5, rows.length) / rows.length,
    };
  }
  const heights = bars ? times.map((_, at) => sumOf(lines.map(({ values }) => values[at] ?? null))) : lines.flatMap(({ values }) => values);
  const ticks = ticksOf([...heights, threshold ?? null], unit).filter((tick) => !bars || Number.isInteger(tick));
  const [bottom, top] = [ticks[0]!, ticks.at(-1)!];
  const axisUnit = ["seconds", "bytes", "ratio"].find((known) => unit.startsWith(known)) ?? "";
  // An outlier stays at the top edge, so that it does not flatten the lines.
  const shareOf = (value: number) => Math.min(1, Math.max(0, (value - bottom) / (top - bottom)));
  return { ticks, top, tickText: (tick: number) => formatValue(tick, axisUnit), shareOf };
}

function Drawing({ title, content, width, height }: { title: string; content: ChartContent; width: number; height: number }) {
  const { period, times, unit, exemplars = [], threshold } = content;
  const [pointed, setPointed] = useState<number | null>(null);
  const lines = content.lines.map((line, index) => ({ ...line, color: colorOfLine(line, index, content.lines.length) }));
  const rows = usedBuckets(content.buckets ?? []);
  const scale = scaleOf(content, rows);
  const isEmpty = rows.length === 0 && lines.every(({ values }) => values.every((value) => value === null));
  const left = (seconds: number) => `${(100 * (seconds * 1000 - period.from)) / (period.to - period.from)}%`;
  const step = (event: KeyboardEvent) => {
    const direction = { ArrowLeft: -1, ArrowRight: 1 }[event.key];
    const stride = Math.ceil(times.length / 60);
    if (direction !== undefined) setPointed(Math.min(times.length - 1, Math.max(0, (pointed ?? times.length - 1) + direction * stride)));
  };
  const pointedTime = pointed === null ? undefined : times[pointed];
  return (
    <>
      <div class="chart-plot" role="group" aria-label={`${title} over time`} tabIndex={0} onKeyDown={step} onBlur={() => setPointed(null)}>
        <Plot {...{ period, times, lines, rows, width, height }} bars={content.bars ?? false} ticks={scale.ticks} top={scale.top} tickText={scale.tickText} onPoint={setPointed} />
        <div class="chart-layer">
          {isEmpty && <p class="chart-empty">No data in this time range</p>}
          {threshold !== undefined && <div class="chart-threshold" style={{ bottom: `${100 * scale.shareOf(threshold)}%` }} />}
          {pointedTime !== undefined && pointedTime * 1000 >= period.from && <div class="chart-pointer" style={{ left: left(pointedTime) }} />}
          <Marks period={period} width={width} />
          {exemplars.map(({ time, value, trace_id }) => (
            <a
              key={`${time} ${value} ${trace_id}`}
              class="chart-exemplar"
              tabIndex={-1}
              href={traceHash(encodeURIComponent(trace_id))}
              title={`A trace with ${formatValue(value, unit)}`}
              style={{ left: left(time), bottom: `${100 * scale.shareOf(value)}%` }}
            />
          ))}
        </div>
      </div>
      <Legend content={content} lines={lines} rows={rows} pointed={pointedTime === undefined ? null : pointed} />
    </>
  );
}

function momentText(milliseconds: number): string {
  const day = formatDay(milliseconds);
  return `${day === formatDay(Date.now()) ? "" : `${day} `}${formatClock(milliseconds).slice(0, 8)}`;
}

function Marks({ period, width }: { period: Period; width: number }) {
  const entries = (useContext(PageChanges)?.loaded.data?.entries ?? []).filter(({ error }) => error === undefined);
  const linkOf = (marks: TimelineEntry[]) => {
    const own = marks.length === 1 ? internalLink(marks[0]!.link) : undefined;
    return own ?? withRange("#/changes", fixedRange(Date.parse(marks[0]!.time) - 30_000, Date.parse(marks.at(-1)!.time) + 30_000));
  };
  const textOf = (marks: TimelineEntry[]) => {
    const lines = marks.slice(0, kMaxMarkLines).map(({ time, what }) => `${momentText(Date.parse(time))} ${what}`);
    return [...lines, ...(marks.length > kMaxMarkLines ? [`and ${marks.length - kMaxMarkLines} more`] : [])].join("\n");
  };
  return (
    <>
      {clustered(entries, period, width).map(({ share, marks }) => (
        <div key={marks[0]!.time} class={`chart-mark ${marks.some(({ kind }) => kind === "crash") ? "chart-crash" : ""}`} style={{ left: `${100 * share}%` }}>
          <a tabIndex={-1} href={linkOf(marks)} title={textOf(marks)} />
        </div>
      ))}
    </>
  );
}

function Legend({ content, lines, rows, pointed }: { content: ChartContent; lines: Line[]; rows: Bucket[]; pointed: number | null }) {
  const { times, unit, exemplars = [], threshold, format = (value: number) => formatValue(value, unit) } = content;
  // The last step may lie before the latest scrape has arrived.
  const valueOf = (values: Values) => (pointed !== null ? values[pointed] : content.bars ? sumOf(values) : (values.at(-1) ?? values.at(-2))) ?? null;
  const largest = exemplars.reduce<Exemplar | null>((most, one) => (most === null || one.value > most.value ? one : most), null);
  return (
    <ul class="chart-legend">
      {lines.map(({ name, values, color, link }, index) => (
        <li key={index} class="chart-series" style={{ "--tone": `var(${color})` }}>
          {link === undefined ? name : <a href={link}>{name}</a>} <strong>{valueOf(values) === null ? "–" : format(valueOf(values)!)}</strong>
        </li>
      ))}
      {rows.length > 0 && (
        <li>
          In all <strong>{formatValue(rows.reduce((sum, { values }) => sum + (valueOf(values) ?? 0), 0), "/s")}</strong>; the stronger the colour, the more
        </li>
      )}
      {threshold !== undefined && <li>Threshold {format(threshold)}</li>}
      {largest !== null && (
        <li>
          ◆ <a href={traceHash(encodeURIComponent(largest.trace_id))}>Trace with {formatValue(largest.value, unit)}</a>
        </li>
      )}
      <li class="chart-time">{pointed !== null && momentText(times[pointed]! * 1000)}</li>
    </ul>
  );
}
