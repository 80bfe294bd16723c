// SPDX-License-Identifier: Apache-2.0
//
// A flame graph with the callers at the top. A click or Enter zooms, the arrow keys move, and Escape zooms out.
import { useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { boxBeside, flameTree, layOut, matchedTotal, nodeAt, pathOf, shortName, toneOf, type FlameNode } from "../model/flame";
import { formatAmount, formatChange, formatShare, matchesSearch, placeOf, type ProfileReport } from "../model/profiles";

const kRowPixels = 21;
const kLegends = {
  single: [["own", "the service"], ["library", "Skerry"], ["plain", "other libraries"]],
  comparison: [["more-2", "more than before"], ["plain", "about the same"], ["less-2", "less"]],
};

export function FlameGraph({ report, search }: { report: ProfileReport; search: string }) {
  const root = useMemo(() => flameTree(report), [report]);
  const [zoom, setZoom] = useState<string[]>([]);
  const [activePath, setActivePath] = useState<string[]>([]);
  const [hovered, setHovered] = useState<string[] | null>(null);
  const zoomed = nodeAt(root, zoom);
  const boxes = useMemo(() => layOut(zoomed), [zoomed]);
  const wanted = nodeAt(root, activePath);
  const active = boxes.some(({ node }) => node === wanted) ? wanted : zoomed;
  const isComparison = typeof report.base_total === "number";
  const frame = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    if (frame.current?.matches(":focus-visible")) frame.current.querySelector(".active")?.scrollIntoView({ block: "nearest" });
  }, [activePath]);

  const describe = (node: FlameNode) =>
    `${formatAmount(node.total, report.unit)} (${formatShare(node.total, root.total)})` +
    (isComparison ? `, change ${formatChange(node.total, node.base, report.unit)}` : "");
  const zoomTo = (node: FlameNode) => {
    setZoom(pathOf(node));
    setActivePath(pathOf(node));
  };
  const onKeyDown = (event: KeyboardEvent) => {
    if (event.altKey || event.ctrlKey || event.metaKey) return;
    if (event.key === "Enter" || event.key === " ") zoomTo(active);
    else if (event.key === "Escape") setZoom([]);
    else if (event.key.startsWith("Arrow")) setActivePath(pathOf(boxBeside(boxes, active, event.key)));
    else return;
    setHovered(null);
    event.preventDefault();
  };
  const isSearching = search.trim() !== "";
  const shown = hovered === null ? active : nodeAt(root, hovered);
  return (
    <>
      <div class="flame-legend">
        {kLegends[isComparison ? "comparison" : "single"].map(([tone, text]) => (
          <span key={tone}>
            <i class={`flame-${tone}`} /> {text}
          </span>
        ))}
        {isSearching && <span role="status">{formatShare(matchedTotal(root, search), root.total)} match</span>}
        <button type="button" class="quiet" disabled={zoomed === root} onClick={() => setZoom([])}>
          Show all
        </button>
      </div>
      <p class="flame-detail">
        <strong>{shown.name}</strong> {describe(shown)} <span class="none">{placeOf(shown, true)}</span>
      </p>
      <div
        ref={frame}
        class="flame"
        role="tree"
        tabIndex={0}
        aria-label="Flame graph. The arrow keys move, Enter zooms in, and Escape zooms out."
        aria-activedescendant={`flame-box-${active.index}`}
        style={{ height: `${(Math.max(...boxes.map(({ node }) => node.depth)) + 1) * kRowPixels}px` }}
        onKeyDown={onKeyDown}
        onMouseLeave={() => setHovered(null)}
      >
        {boxes.map(({ node, left, width }) => (
          <div
            key={node.index}
            id={`flame-box-${node.index}`}
            role="treeitem"
            aria-level={node.depth + 1}
            aria-selected={node === active}
            aria-label={`${node.name}, ${describe(node)}`}
            title={`${node.name}\n${describe(node)}`}
            class={`flame-${isSearching ? (node !== root && matchesSearch(node, search) ? "match" : "plain") : toneOf(node, isComparison)} ${node === active ? "active" : ""}`}
            style={{ left: `${left * 100}%`, width: `${width * 100}%`, top: `${node.depth * kRowPixels}px` }}
            onClick={() => zoomTo(node)}
            onMouseEnter={() => setHovered(pathOf(node))}
          >
            {width > 0.015 && shortName(node.name)}
          </div>
        ))}
      </div>
    </>
  );
}
