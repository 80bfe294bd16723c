// SPDX-License-Identifier: Apache-2.0
//
// The right edge of a first column, which the pointer and the arrow keys move.
import type { RefObject } from "preact";

const [kNarrowest, kWidest, kKeyStep] = [20, 85, 5];

interface ColumnHandleProps {
  label: string;
  /** The column's width, in percent of the frame's. */
  share: number;
  frame: RefObject<HTMLElement | null>;
  onChange: (share: number) => void;
}

export function ColumnHandle({ label, share, frame, onChange }: ColumnHandleProps) {
  const move = (to: number) => onChange(Math.min(kWidest, Math.max(kNarrowest, to)));
  const drag = (event: PointerEvent) => {
    if (!(event.currentTarget as HTMLElement).hasPointerCapture(event.pointerId)) return;
    const { left, width } = frame.current!.getBoundingClientRect();
    move((100 * (event.clientX - left)) / width);
  };
  const step = (event: KeyboardEvent) => {
    const direction = { ArrowLeft: -1, ArrowRight: 1 }[event.key];
    if (direction !== undefined) move(share + direction * kKeyStep);
  };
  return (
    <span
      class="column-handle"
      role="separator"
      tabIndex={0}
      aria-label={label}
      aria-orientation="vertical"
      aria-valuemin={kNarrowest}
      aria-valuemax={kWidest}
      aria-valuenow={Math.round(share)}
      onPointerDown={(event) => {
        event.preventDefault();
        event.currentTarget.setPointerCapture(event.pointerId);
      }}
      onPointerMove={drag}
      onKeyDown={step}
    />
  );
}
